package org.hatask.benchmarks.web;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;

/** Sends requests at fixed times, without waiting for earlier responses, as independent users do. Not thread-safe. */
final class HttpLoad {

    private static final int TIMEOUT_MILLIS = 60_000;

    /** A response, with the monotonic times at which its request was due and at which it arrived. */
    record Response(long dueNanos, String body, long endNanos) {

        boolean failed() {
            return !body.equals(WebNode.OK);
        }

        double seconds() {
            return (endNanos - dueNanos) / 1e9;
        }
    }

    private final Executor threads;
    private final List<Integer> ports;
    private final String path;
    private final List<CompletableFuture<Response>> responses = new ArrayList<>();

    HttpLoad(Executor threads, List<Integer> ports, String path) {
        this.threads = threads;
        this.ports = ports;
        this.path = path;
    }

    /** Sends requests at this rate to each node, and returns after the last one has started. */
    HttpLoad send(int perSecond, int seconds) {
        long start = System.nanoTime();
        for (int i = 1; i <= perSecond * seconds; i++) {
            long due = start + i * 1_000_000_000L / perSecond;
            LockSupport.parkNanos(due - System.nanoTime());
            for (int port : ports) {
                responses.add(
                        CompletableFuture.supplyAsync(() -> new Response(due, get(port), System.nanoTime()), threads));
            }
        }
        return this;
    }

    boolean hasResponse() {
        return responses.stream().anyMatch(CompletableFuture::isDone);
    }

    List<Response> awaitResponses() {
        return responses.stream().map(CompletableFuture::join).toList();
    }

    /** Uses a plain socket, because the JDK's HTTP clients repeat some failed requests. */
    private String get(int port) {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return response.substring(response.lastIndexOf('\n') + 1);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
