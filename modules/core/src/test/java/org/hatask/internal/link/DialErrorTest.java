package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.ProtocolException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLHandshakeException;
import org.hatask.internal.link.PeerLinks.DialFailure;
import org.junit.jupiter.api.Test;

class DialErrorTest {

    private static DialFailure failure(Throwable cause) {
        Throwable error = new ExecutionException(cause);
        return DialError.of(error, TestNode.node("b", 1)).failure();
    }

    private static Throwable tls(IOException cause) {
        return new SSLHandshakeException("ended").initCause(cause);
    }

    @Test
    void onlyConnectionRefusedCountsAsARefusal() {
        assertThat(DialError.of(new Connector.RefusedException(), TestNode.node("b", 1))
                        .failure())
                .isEqualTo(DialFailure.REFUSED);
        assertThat(failure(new ConnectException("Connection timed out"))).isEqualTo(DialFailure.OTHER);
    }

    @Test
    void aConnectionThatWasAcceptedAndBrokenIsWorthRetrying() {
        assertThat(failure(new IOException("Connection reset by peer"))).isEqualTo(DialFailure.BROKEN);
        assertThat(failure(new EOFException("no response"))).isEqualTo(DialFailure.BROKEN);
        assertThat(failure(tls(new EOFException("in the handshake")))).isEqualTo(DialFailure.BROKEN);
        assertThat(failure(tls(new SocketException("Connection reset")))).isEqualTo(DialFailure.BROKEN);
    }

    @Test
    void aConnectionThatWasNeverAcceptedIsAnotherKindOfFailure() {
        assertThat(failure(new NoRouteToHostException("No route to host"))).isEqualTo(DialFailure.OTHER);
        assertThat(failure(new UnknownHostException("b"))).isEqualTo(DialFailure.OTHER);
        assertThat(failure(new TimeoutException())).isEqualTo(DialFailure.OTHER);
        assertThat(failure(new SSLHandshakeException("no trust"))).isEqualTo(DialFailure.OTHER);
    }

    @Test
    void anAnswerThatIsNoHttpIsHardlyWorthAnother() {
        assertThat(failure(new ProtocolException("Invalid status line"))).isEqualTo(DialFailure.NO_HTTP);
    }
}
