package org.hatask.sample.cluster;

import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.hatask.sample.booking.TradeOrder;
import org.hatask.sample.cluster.DeskClient.Response;
import org.hatask.sample.cluster.Rotation.Target;
import org.hatask.support.Polling;

/**
 * Caller threads that price contracts and book trades until they are stopped, and the record of their calls. Thread-safe.
 *
 * <p>If the connection fails, a caller sends the same request to another node. A price call fails with any status but 200. A
 * booking is sent again with the same reference after 503 (not executed) or 504 (outcome unknown), and fails with any other
 * status but 200. Every call also fails when its timeout has passed.
 */
final class Load implements AutoCloseable {

    private static final Duration PRICE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration BOOK_TIMEOUT = Duration.ofSeconds(90);
    private static final Duration RESEND_DELAY = Duration.ofMillis(100);
    private static final int PAUSES_IN_A_TRICKLE = 5;

    /** The operation that was called. */
    enum Kind {
        PRICE,
        BOOK
    }

    /**
     * A finished call, from the caller's point of view.
     *
     * @param account of a booking; empty for a price call
     * @param ranOn the node that executed the call; empty if the call failed
     * @param epoch of a booking; 0 for a price call
     * @param resends how often the request was sent again
     * @param failure empty if the call succeeded
     */
    record Call(
            Kind kind,
            String account,
            Instant start,
            Instant end,
            String ranOn,
            long epoch,
            int resends,
            String failure) {

        boolean failed() {
            return !failure.isEmpty();
        }

        Duration duration() {
            return Duration.between(start, end);
        }
    }

    @FunctionalInterface
    private interface Request {
        Response to(Target target) throws IOException;
    }

    private final Rotation rotation;
    private final DeskClient client;
    private final List<String> contracts;
    private final String referencePrefix = "drill-" + Long.toString(System.currentTimeMillis(), 36) + "-";

    private final List<Thread> callers = new ArrayList<>();
    private final AtomicInteger nextReference = new AtomicInteger();
    private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
    private final Map<String, Double> valued = new ConcurrentHashMap<>();
    private final Set<String> differing = ConcurrentHashMap.newKeySet();
    private final Map<String, Instant> sent = new ConcurrentHashMap<>();
    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
    private final Map<String, Integer> refusals = new ConcurrentHashMap<>();
    private volatile boolean trickling;
    private volatile boolean stopped;

    Load(Rotation rotation, DeskClient client, List<String> contracts) {
        this.rotation = rotation;
        this.client = client;
        this.contracts = List.copyOf(contracts);
    }

    /**
     * Starts callers that each price all contracts, from different starting points. With one shared sequence, callers that run in
     * step would always send the same contract to the same node.
     *
     * @param pause between two calls of one caller
     */
    Load pricing(int callers, Duration pause) {
        for (int i = 0; i < callers; i++) {
            int home = i;
            Iterator<String> next = Stream.iterate(i * contracts.size() / callers, number -> number + 1)
                    .map(this::contract)
                    .iterator();
            start("price-" + i, pause.multipliedBy(i).dividedBy(callers), pause, () -> price(home, next.next()));
        }
        return this;
    }

    /**
     * Starts callers that each book trades for their own account.
     *
     * @param pause between two calls of one caller
     */
    Load booking(int callers, Duration pause) {
        for (int i = 0; i < callers; i++) {
            int home = i;
            start("book-" + i, pause.multipliedBy(i).dividedBy(callers), pause, () -> book(home));
        }
        return this;
    }

    /** Makes the callers pause several times as long, or as usual again. */
    void trickle(boolean trickling) {
        this.trickling = trickling;
    }

    /** Stops the callers and waits for their current calls. */
    @Override
    public void close() {
        stopped = true;
        for (Thread caller : callers) {
            try {
                caller.join(BOOK_TIMEOUT.plusSeconds(30).toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /** Returns all finished calls. */
    Collection<Call> calls() {
        return calls;
    }

    /** Returns the successful calls that started after the given time. */
    Stream<Call> successesSince(Instant since) {
        return calls.stream().filter(call -> !call.failed() && call.start().isAfter(since));
    }

    /** Counts the accounts with a successful booking that started after the given time. */
    long countBookedAccounts(Instant since) {
        return successesSince(since)
                .filter(call -> call.kind() == Kind.BOOK)
                .map(Call::account)
                .distinct()
                .count();
    }

    /** Returns the number of distinct contracts that were priced. */
    int valued() {
        return valued.size();
    }

    /** Returns the price of each contract that was priced. */
    Collection<Double> prices() {
        return valued.values();
    }

    /** Returns the contracts for which two calls returned different prices. */
    Set<String> differing() {
        return differing;
    }

    /** Returns when each reference was first sent. */
    Map<String, Instant> sent() {
        return sent;
    }

    /** Counts the 503 and 504 responses to bookings, by status and title. */
    Map<String, Integer> refusals() {
        return new TreeMap<>(refusals);
    }

    /** Returns the trade number of each acknowledged booking, by reference. */
    Map<String, Long> acknowledged() {
        return acknowledged;
    }

    /** @param delay before the first call, so that the callers do not all call at the same moment */
    private void start(String name, Duration delay, Duration pause, Runnable once) {
        Thread caller = new Thread(
                () -> {
                    Polling.pause(delay);
                    while (!stopped) {
                        once.run();
                        rest(pause);
                    }
                },
                name);
        caller.setDaemon(true);
        callers.add(caller);
        caller.start();
    }

    private void rest(Duration pause) {
        Polling.pause(pause);
        for (int pauses = 1; trickling && !stopped && pauses < PAUSES_IN_A_TRICKLE; pauses++) {
            Polling.pause(pause);
        }
    }

    private String contract(int number) {
        return contracts.get(Math.floorMod(number, contracts.size()));
    }

    private void price(int home, String contract) {
        call(Kind.PRICE, "", home, PRICE_TIMEOUT, target -> client.price(target.uri(), contract))
                .ifPresent(response -> {
                    double price = response.body().path("price").asDouble();
                    Double before = valued.putIfAbsent(contract, price);
                    if (before != null && before != price) {
                        differing.add(contract);
                    }
                });
    }

    private void book(int home) {
        String account = "ACC-" + home;
        int number = nextReference.incrementAndGet();
        String reference = referencePrefix + number;
        TradeOrder order = new TradeOrder(
                reference, contract(number), number % 2 == 0 ? 10 : -10, BigDecimal.valueOf(100 + number % 900, 2));
        sent.put(reference, Instant.now());
        call(Kind.BOOK, account, home, BOOK_TIMEOUT, target -> client.book(target.uri(), account, order))
                .ifPresent(response -> acknowledged.put(
                        reference, response.body().path("number").asLong()));
    }

    private Optional<Response> call(Kind kind, String account, int home, Duration timeout, Request request) {
        Instant start = Instant.now();
        String last = "no node is in rotation";
        int attempts = 0;
        while (Duration.between(start, Instant.now()).compareTo(timeout) < 0) {
            Optional<Target> target = rotation.pick(home);
            if (target.isEmpty()) {
                Polling.pause(RESEND_DELAY);
                continue;
            }
            try {
                attempts++;
                Response response = request.to(target.get());
                if (response.isOk()) {
                    calls.add(new Call(
                            kind,
                            account,
                            start,
                            Instant.now(),
                            response.body().path("node").asString(),
                            response.body().path("epoch").asLong(),
                            attempts - 1,
                            ""));
                    return Optional.of(response);
                }
                last = target.get().id() + " responded with " + response.status() + " " + response.body();
                if (isFromStoppingServer(response)) {
                    rotation.remove(target.get());
                    continue;
                }
                boolean mayBeSentAgain = kind == Kind.BOOK && (response.status() == 503 || response.status() == 504);
                if (!mayBeSentAgain) {
                    break;
                }
                refusals.merge(
                        response.status() + " " + response.body().path("title").asString(), 1, Integer::sum);
                Polling.pause(RESEND_DELAY);
            } catch (IOException e) {
                last = target.get().id() + ": " + e;
                rotation.remove(target.get());
            }
        }
        calls.add(new Call(kind, account, start, Instant.now(), "", 0, Math.max(0, attempts - 1), last));
        return Optional.empty();
    }

    /**
     * Detects a 400 from Tomcat itself. If Tomcat pauses its connector between the request line and the headers, Tomcat finds no Host
     * header and rejects the request. The application has not received the request, so a retry is safe.
     */
    private static boolean isFromStoppingServer(Response response) {
        return response.status() == 400 && response.body().isString();
    }
}
