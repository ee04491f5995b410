package org.hatask.benchmarks.calls;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.hatask.support.net.TcpProxy;

/** A proxy that records the bytes between a client and a server. Thread-safe. */
final class Wiretap implements AutoCloseable {

    /** The extension {@code supported_versions} with which a ServerHello selects TLS 1.3 (RFC 8446, 4.2.1). */
    private static final byte[] SELECTS_TLS_13 = {0, 43, 0, 2, 3, 4};

    private final StringBuffer recorded = new StringBuffer();
    private final TcpProxy proxy;

    Wiretap(int serverPort) {
        InetSocketAddress server = new InetSocketAddress(InetAddress.getLoopbackAddress(), serverPort);
        InetSocketAddress own = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        proxy = new TcpProxy(own, server, connection -> new TcpProxy.Interceptor() {
            @Override
            public boolean intercept(TcpProxy.Direction direction, byte[] message) {
                recorded.append(asText(message));
                return true;
            }
        });
    }

    /** Returns the port to which the client must connect. */
    int port() {
        return proxy.port();
    }

    boolean shows(String text) {
        return recorded.indexOf(text) >= 0;
    }

    boolean showsTls13() {
        return shows(asText(SELECTS_TLS_13));
    }

    private static String asText(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        proxy.close();
    }
}
