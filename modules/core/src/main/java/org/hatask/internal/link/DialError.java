package org.hatask.internal.link;

import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Objects;
import javax.net.ssl.SSLException;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.PeerLinks.DialFailure;
import org.hatask.internal.link.protocol.Handshake;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Describes why a dial, which is an attempt to open a link to another node, has failed. The server at the address is
 * not authenticated, so the description contains nothing from the response.
 *
 * @param reason the cause and, if there is one, the remedy; completes the sentence "no connection to node X: ..."
 * @param cause selects the remedy if the error lasts
 * @param failure the kind of failure, which determines the delay before the next dial
 * @param expected whether the error is normal after a crash or a network outage, and so needs no warning
 */
record DialError(String reason, DialCause cause, DialFailure failure, boolean expected) {

    /** Describes an error that occurred before the connection was open. */
    static DialError ofConnect(Exception error, Node target) {
        if (error instanceof Connector.RefusedException) {
            return new DialError("connection refused", DialCause.REFUSED, DialFailure.REFUSED, true);
        }
        if (error instanceof UnknownHostException) {
            return new DialError("unknown host", DialCause.UNKNOWN_HOST, DialFailure.OTHER, true);
        }
        if (error instanceof SocketTimeoutException || error instanceof ConnectException) {
            return new DialError("the connection attempt timed out", DialCause.NO_RESPONSE, DialFailure.OTHER, true);
        }
        if (error instanceof SocketException) {
            // A machine that is down is not worth a quick retry. Another error may be the reset by a dying process.
            DialFailure failure = error instanceof NoRouteToHostException ? DialFailure.OTHER : DialFailure.BROKEN;
            return new DialError(message(error), DialCause.NO_RESPONSE, failure, true);
        }
        return ofConnection(error, target);
    }

    /** Describes an error that ended the connection during the handshake. */
    static DialError ofConnection(Throwable error, Node target) {
        if (target.linkFingerprint() != null && find(error, CertificateException.class) != null) {
            // A restarted node has a new certificate,
            // while the record of its killed predecessor still has this address.
            return new DialError(
                    "the certificate at this address does not belong to that node",
                    DialCause.OTHER_CERTIFICATE,
                    DialFailure.OTHER,
                    true);
        }
        // A connection that breaks during the TLS handshake is the cause of an SSLException.
        Throwable root = NestedExceptionUtils.getMostSpecificCause(error);
        boolean broke = root instanceof IOException && !(root instanceof SSLException);
        SSLException tlsError = find(error, SSLException.class);
        if (tlsError != null && !broke) {
            return new DialError(tlsReason(error, tlsError, target), DialCause.TLS, DialFailure.OTHER, false);
        }
        return broke
                ? new DialError(
                        "the peer closed the connection during the handshake",
                        DialCause.CLOSED,
                        DialFailure.BROKEN,
                        true)
                : new DialError(message(error), DialCause.OTHER, DialFailure.OTHER, false);
    }

    /** Describes a message of the server that did not open a link. */
    static DialError ofAnswer(Handshake.FailedException failure) {
        if (failure instanceof Handshake.OtherProtocolException) {
            return new DialError(
                    "the server's response is not a valid HA Task handshake",
                    DialCause.OTHER_SERVER,
                    DialFailure.OTHER,
                    false);
        }
        // With a bundle, a restarted node refuses the dials for its killed predecessor.
        // Reachability reports a failure that lasts.
        boolean refused = failure instanceof Handshake.GreetingRefusedException;
        return new DialError(
                message(failure), refused ? DialCause.FORBIDDEN : DialCause.OTHER, DialFailure.OTHER, refused);
    }

    private static String message(Throwable error) {
        return Objects.requireNonNullElse(
                NestedExceptionUtils.getMostSpecificCause(error).getMessage(), "the connection failed");
    }

    private static String tlsReason(Throwable error, SSLException tlsError, Node target) {
        CertificateException expired = find(error, CertificateExpiredException.class);
        if (expired != null) {
            return "the peer's TLS certificate has expired (" + expired.getMessage() + "); renew the certificate on "
                    + target.id();
        }
        CertificateException notYetValid = find(error, CertificateNotYetValidException.class);
        if (notYetValid != null) {
            return "the peer's TLS certificate is not valid yet (" + notYetValid.getMessage()
                    + "); compare the clocks of both machines, or replace the certificate on " + target.id();
        }
        if (find(error, CertPathBuilderException.class) != null) {
            return "the peer's TLS certificate is not trusted; add its issuer to the trust store of ha.link.ssl.bundle";
        }
        if (find(error, CertificateException.class) != null) {
            return "the peer's TLS certificate was rejected; it must allow server authentication and have a trusted"
                    + " issuer. Look for a warning about ha.link.ssl.bundle in the log of " + target.id();
        }
        return "TLS failed (" + tlsError.getMessage()
                + "); both sides must allow TLS 1.3. With ha.link.ssl.bundle, this node's certificate must be valid now,"
                + " allow client authentication, and have an issuer that the peer trusts";
    }

    private static <T extends Throwable> @Nullable T find(Throwable error, Class<T> type) {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (type.isInstance(cause)) {
                return type.cast(cause);
            }
        }
        return null;
    }
}
