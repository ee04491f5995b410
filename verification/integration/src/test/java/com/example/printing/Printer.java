package com.example.printing;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.hatask.HaTask;
import org.hatask.Role;
import org.springframework.security.access.prepost.PreAuthorize;
import reactor.core.publisher.Mono;

/** An interface in a shared module, whose package belongs to neither the client nor the executing application. */
@HaTask(name = "printer")
public interface Printer {

    /** No signature names this class. */
    record Stamp(String text) {}

    String print(String title, String body) throws IOException;

    CompletableFuture<String> printLater(String title);

    Mono<String> printReactively(String title);

    Object echo(Object value);

    @PreAuthorize("#owner == authentication.name")
    String printFor(String owner);

    @HaTask(name = "printer.flush", role = Role.ALL)
    void flush();

    @HaTask(name = "printer.master", role = Role.MASTER)
    String master();
}
