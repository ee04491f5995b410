package org.hatask.servers;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.hatask.support.process.JavaProcess;

/** Runs a {@link NodeApplication} in a separate process. */
final class NodeProcess implements AutoCloseable {

    /** The security key of all nodes that this JVM starts. */
    static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));

    private static final long RESPONSE_SECONDS = 180;

    /** Generous, because all nodes start at once on a machine that may have few CPUs. */
    private static final long START_SECONDS = 300;

    private final ServerKind kind;
    private final JavaProcess process;
    private final Writer commands;
    private final BlockingQueue<String> responses = new LinkedBlockingQueue<>();
    private final List<String> finishedCalls = new CopyOnWriteArrayList<>();
    private final List<String> log = new CopyOnWriteArrayList<>();

    /**
     * @param secure whether the web server uses TLS
     * @param keyStore contains the key and certificate that all nodes share
     * @param trustStore contains the certificate
     */
    NodeProcess(ServerKind kind, boolean secure, String zooKeeper, Path keyStore, Path trustStore) throws IOException {
        this.kind = kind;
        JavaProcess.Builder jvm = JavaProcess.mainClass(NodeApplication.class.getName())
                .name(kind.id())
                .classPath(kind.classPath())
                .lightweight()
                .options(
                        "-Djavax.net.ssl.trustStore=" + trustStore,
                        "-Djavax.net.ssl.trustStorePassword=" + EveryServerTest.PASSWORD)
                .arguments(
                        "--server.port=0",
                        "--spring.application.name=servers",
                        "--spring.main.banner-mode=off",
                        // Links must work below each kind of path. The console stays on the announced address.
                        "--server.servlet.context-path=/desk",
                        "--spring.mvc.servlet.path=/api",
                        "--spring.webflux.base-path=/desk",
                        "--ha.node.id=" + kind.id(),
                        "--ha.node.accepts-tasks=" + kind.isServer(),
                        "--ha.security.key=" + KEY,
                        "--ha.console.enabled=true",
                        // Otherwise a node that has not warmed up may get no calls for half a minute.
                        "--ha.failure-detection.slow-after=30s",
                        // One test waits this long for a call to fail when no node is left.
                        "--ha.election.wait=7s",
                        "--ha.zookeeper.connect-string=" + zooKeeper);
        if (secure) {
            jvm.arguments(
                    "--server.ssl.key-store=" + keyStore,
                    "--server.ssl.key-store-password=" + EveryServerTest.PASSWORD);
        }
        this.process = jvm.start();
        this.commands = new OutputStreamWriter(process.process().getOutputStream(), StandardCharsets.UTF_8);
        Thread reader = new Thread(this::read, "output of " + kind);
        reader.setDaemon(true);
        reader.start();
    }

    private void read() {
        try (BufferedReader out =
                new BufferedReader(new InputStreamReader(process.process().getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                if (line.startsWith(NodeApplication.RESPONSE_PREFIX + "call ended: ")) {
                    finishedCalls.add(line.substring((NodeApplication.RESPONSE_PREFIX + "call ended: ").length()));
                } else if (line.startsWith(NodeApplication.RESPONSE_PREFIX)) {
                    responses.add(line.substring(NodeApplication.RESPONSE_PREFIX.length()));
                } else {
                    log.add(line);
                }
            }
        } catch (IOException e) {
            log.add(e.toString());
        }
    }

    void awaitStart() throws InterruptedException {
        String first = responses.poll(START_SECONDS, TimeUnit.SECONDS);
        if (!"started".equals(first)) {
            throw new AssertionError(kind + " did not start: " + first + "\n" + String.join("\n", log));
        }
    }

    /** Sends a command to the node, and returns the result or the text of the exception. */
    synchronized String execute(String command) throws IOException, InterruptedException {
        commands.write(command + "\n");
        commands.flush();
        String answer = responses.poll(RESPONSE_SECONDS, TimeUnit.SECONDS);
        if (answer == null) {
            throw new AssertionError(kind + " did not respond to '" + command + "'\n" + String.join("\n", log));
        }
        return answer;
    }

    /** Returns the outcomes of the asynchronous calls that have finished. */
    List<String> finishedCalls() {
        return finishedCalls;
    }

    List<String> log() {
        return log;
    }

    void kill() {
        process.kill();
    }

    @Override
    public void close() {
        kill();
    }
}
