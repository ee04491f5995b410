package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.hatask.internal.link.noise.CipherState;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.FrameCodec;

/** Exchanges arbitrary messages with a link port. */
final class RawClient implements AutoCloseable {

    final Socket socket;
    private final DataInputStream in;

    RawClient(int port) throws IOException {
        socket = new Socket("localhost", port);
        // Shorter than the timeouts of a test node, which would close the connection as well.
        socket.setSoTimeout(20_000);
        in = new DataInputStream(socket.getInputStream());
    }

    static byte[] framed(byte[] message) {
        return ByteBuffer.allocate(2 + message.length)
                .putShort((short) message.length)
                .put(message)
                .array();
    }

    void send(byte[] message) throws IOException {
        socket.getOutputStream().write(framed(message));
    }

    ByteBuffer next() throws IOException {
        return ByteBuffer.wrap(in.readNBytes(in.readUnsignedShort()));
    }

    /** Returns the next frame that is not a heartbeat. */
    Frame answer(CipherState reader) throws Exception {
        while (true) {
            for (Frame frame : FrameCodec.decodeAll(reader.decrypt(next()))) {
                if (frame instanceof Frame.CallResponse) {
                    return frame;
                }
            }
        }
    }

    /** Waits until the node closes the connection, and returns the unread bytes. */
    byte[] awaitClosed() throws IOException {
        long start = System.nanoTime();
        try {
            return in.readAllBytes();
        } catch (SocketException reset) {
            return new byte[0];
        } finally {
            // Heartbeats would keep the socket from timing out.
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(25));
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
