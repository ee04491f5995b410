package org.hatask.servers;

import java.util.concurrent.CompletableFuture;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Role;
import reactor.core.publisher.Mono;

/** Tasks that return the id of the executing node. */
class Desk {

    static final String WAITS = "a call waits here";

    private final HaCluster cluster;

    Desk(HaCluster cluster) {
        this.cluster = cluster;
    }

    @HaTask
    public String where(String argument) {
        return here(argument);
    }

    /** Blocks only after subscription, and returns the name of the thread that blocked. */
    @HaTask
    public Mono<String> mono(String argument) {
        return Mono.fromCallable(() -> CompletableFuture.supplyAsync(() -> here(argument))
                        .join() + " on " + Thread.currentThread().getName().replaceAll("\\d+$", ""));
    }

    @HaTask(role = Role.MASTER)
    public String master() {
        return here("");
    }

    @HaTask
    public CompletableFuture<Void> forEver() {
        System.out.println(WAITS);
        return new CompletableFuture<>();
    }

    private String here(String argument) {
        return cluster.self().id() + " got " + argument.length();
    }
}
