package org.hatask.benchmarks.durable;

import java.util.function.Supplier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Gives the tasks of HA Task to {@linkplain TaskLog#tenants several tenants} in turn. Without tenants, the methods add nothing. */
@Configuration(proxyBeanMethods = false)
class Tenants {

    private static final ScopedValue<String> TENANT = ScopedValue.newInstance();

    @Bean
    static ScopedValue<String> tenant() {
        return TENANT;
    }

    static boolean exist() {
        return DurableProcess.log().tenants() > 0;
    }

    /** Runs a submission as the tenant of the task with this argument. */
    static void runAsOwner(String argument, Runnable submission) {
        if (exist()) {
            ScopedValue.where(TENANT, ownerOf(argument)).run(submission);
        } else {
            submission.run();
        }
    }

    static <T> T callAsOwner(String argument, Supplier<T> call) {
        return exist() ? ScopedValue.where(TENANT, ownerOf(argument)).call(call::get) : call.get();
    }

    /** Throws if a task runs as another tenant than its own. */
    static void requireOwner(String argument) {
        if (exist() && !TENANT.get().equals(ownerOf(argument))) {
            throw new IllegalStateException("A task of " + ownerOf(argument) + " has run as " + TENANT.get() + ".");
        }
    }

    private static String ownerOf(String argument) {
        return "tenant-" + TaskLog.taskOf(argument) % DurableProcess.log().tenants();
    }
}
