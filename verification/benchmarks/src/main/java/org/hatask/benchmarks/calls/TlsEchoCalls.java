package org.hatask.benchmarks.calls;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

/**
 * Shows the limit of any encrypted call between two JVMs: each calling thread has a blocking TLS socket to the first server, where the
 * thread that reads the request also responds. It has no timeout, no balancing and no failover.
 */
final class TlsEchoCalls implements CallContender {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int BACKLOG = 128;

    private record Message(String text, int number) {}

    /** A message is the number, the length of the text, and the text in UTF-8. One thread uses a connection at a time. */
    private static final class Connection implements Closeable {

        private final Socket socket;
        private final DataInputStream input;

        Connection(Socket socket) throws IOException {
            socket.setTcpNoDelay(true);
            this.socket = socket;
            this.input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        }

        void write(Message message) throws IOException {
            byte[] text = message.text().getBytes(StandardCharsets.UTF_8);
            ByteBuffer bytes = ByteBuffer.allocate(2 * Integer.BYTES + text.length);
            socket.getOutputStream()
                    .write(bytes.putInt(message.number())
                            .putInt(text.length)
                            .put(text)
                            .array());
        }

        Message read() throws IOException {
            int number = input.readInt();
            byte[] text = new byte[input.readInt()];
            input.readFully(text);
            return new Message(new String(text, StandardCharsets.UTF_8), number);
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    @Override
    public AutoCloseable startServer(ProcessPosition position) throws IOException {
        SSLServerSocket server = (SSLServerSocket)
                context().getServerSocketFactory().createServerSocket(position.port(), BACKLOG, LOOPBACK);
        server.setEnabledProtocols(new String[] {"TLSv1.3"});
        server.setNeedClientAuth(true);
        startThread(server);
        return server;
    }

    private static void startThread(SSLServerSocket server) {
        Thread thread = new Thread(() -> serveOneConnection(server), "echo");
        thread.setDaemon(true);
        thread.start();
    }

    private static void serveOneConnection(SSLServerSocket server) {
        try (Connection connection = new Connection(server.accept())) {
            startThread(server);
            while (true) {
                Message request = connection.read();
                connection.write(
                        new Message(CallContender.execute(request.text(), request.number()), request.number()));
            }
        } catch (IOException e) {
            // The server or the caller has closed its socket. A caller that still waits gets an exception itself.
        }
    }

    @Override
    public Caller startCaller(ProcessPosition position) {
        SSLContext context = context();
        int port = position.serverPorts().get(0);
        Deque<Connection> idle = new ConcurrentLinkedDeque<>();
        return new Caller() {
            @Override
            public String work(String text, int number) throws IOException {
                Connection connection = idle.poll();
                if (connection == null) {
                    connection = new Connection(context.getSocketFactory().createSocket(LOOPBACK, port));
                }
                connection.write(new Message(text, number));
                String result = connection.read().text();
                idle.push(connection);
                return result;
            }

            @Override
            public void close() throws IOException {
                for (Connection connection : idle) {
                    connection.close();
                }
            }
        };
    }

    private static SSLContext context() {
        PemSslStoreDetails keys = PemSslStoreDetails.forCertificate(
                        Certificates.chain().toURI().toString())
                .withPrivateKey(Certificates.key().toURI().toString());
        PemSslStoreDetails trusted = PemSslStoreDetails.forCertificate(
                Certificates.authority().toURI().toString());
        return SslBundle.of(new PemSslStoreBundle(keys, trusted)).createSslContext();
    }
}
