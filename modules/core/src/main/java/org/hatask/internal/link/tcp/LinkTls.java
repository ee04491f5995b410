package org.hatask.internal.link.tcp;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/** Creates the TLS engine of each connection, with a self-signed certificate or with the user's bundle. Thread-safe. */
public abstract sealed class LinkTls permits SelfSignedTls, BundleTls {

    static final String PROTOCOL = "TLSv1.3";

    /** More than a handshake needs, even if an engine produces one record at a time. */
    private static final int MAX_HANDSHAKE_STEPS = 100;

    private final SecureRandom random = new SecureRandom();

    /** Returns the {@link Node#linkFingerprint} that this node publishes. */
    public abstract @Nullable String fingerprint();

    /** Does the slow work of a first handshake, which must not count towards the timeout of the first dial. */
    abstract void warmUp();

    /** Returns an engine that checks the certificate of the target. */
    abstract SSLEngine newClientEngine(Node target) throws SSLException;

    abstract SSLEngine newServerEngine();

    /** Returns the context for a single connection. Sessions belong to their context, so none can be resumed. */
    final SSLContext newContext(KeyManager[] keys, TrustManager[] trust) {
        try {
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(keys, trust, random);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime cannot use TLS 1.3", e);
        }
    }

    /** Runs a trial handshake in memory between the client and a server engine of this node. */
    final void handshakeWithSelf(SSLEngine client) throws SSLException {
        SSLEngine server = newServerEngine();
        int size = 2 * server.getSession().getPacketBufferSize();
        ByteBuffer toServer = ByteBuffer.allocate(size);
        ByteBuffer toClient = ByteBuffer.allocate(size);
        client.beginHandshake();
        for (int i = 0; i < MAX_HANDSHAKE_STEPS; i++) {
            advance(client, toClient, toServer);
            advance(server, toServer, toClient);
        }
    }

    private static void advance(SSLEngine engine, ByteBuffer input, ByteBuffer output) throws SSLException {
        HandshakeStatus status = engine.getHandshakeStatus();
        if (status == HandshakeStatus.NEED_TASK) {
            engine.getDelegatedTask().run();
        } else if (status == HandshakeStatus.NEED_WRAP) {
            engine.wrap(ByteBuffer.allocate(0), output);
        } else if (input.position() > 0) {
            engine.unwrap(input.flip(), ByteBuffer.allocate(input.capacity()));
            input.compact();
        }
    }

    static SSLException onlyOneNodeHasBundle() {
        return new SSLException("only one of the two nodes has ha.link.ssl.bundle");
    }
}
