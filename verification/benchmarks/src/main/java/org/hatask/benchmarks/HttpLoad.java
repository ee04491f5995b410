package org.hatask.benchmarks;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;

/** Sends requests at fixed times, without waiting for earlier responses, as independent users do. Not thread-safe. */
public final class HttpLoad {

    /** The body of a successful response. Any other body describes a failure. */
    public static final String OK = "ok";

    private static final int TIMEOUT_MILLIS = 60_000;

    /** A response, with the monotonic times at which its request was due and at which it arrived. */
    public record Response(long dueNanos, String body, long endNanos) {

        public boolean failed() {
            return !body.equals(OK);
        }

        public double seconds() {
            return (endNanos - dueNanos) / 1e9;
        }
    }

    private final Executor threads;
    private final List<InetSocketAddress> servers;
    private final String path;
    private final List<CompletableFuture<Response>> responses = new ArrayList<>();

    public HttpLoad(Executor threads, List<InetSocketAddress> servers, String path) {
        this.threads = threads;
        this.servers = servers;
        this.path = path;
    }

    public static HttpLoad onLoopback(Executor threads, List<Integer> ports, String path) {
        return new HttpLoad(
                threads,
                ports.stream()
                        .map(port -> new InetSocketAddress("127.0.0.1", port))
                        .toList(),
                path);
    }

    /** Sends requests at this rate to each node, and returns after the last one has started. */
    public HttpLoad send(int perSecond, int seconds) {
        long start = System.nanoTime();
        for (int i = 1; i <= perSecond * seconds; i++) {
            long due = start + i * 1_000_000_000L / perSecond;
            LockSupport.parkNanos(due - System.nanoTime());
            for (InetSocketAddress server : servers) {
                responses.add(CompletableFuture.supplyAsync(
                        () -> new Response(due, get(server), System.nanoTime()), threads));
            }
        }
        return this;
    }

    public boolean hasResponse() {
        return responses.stream().anyMatch(CompletableFuture::isDone);
    }

    public List<Response> awaitResponses() {
        return responses.stream().map(CompletableFuture::join).toList();
    }

    /** Uses a plain socket, because the JDK's HTTP clients repeat some failed requests. */
    private String get(InetSocketAddress server) {
        try (Socket socket = new Socket(server.getAddress(), server.getPort())) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return response.substring(response.lastIndexOf('\n') + 1);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
