package org.hatask.internal.durable.transaction;

import java.util.Objects;
import java.util.function.Supplier;
import org.hatask.internal.durable.transaction.Transaction.Completion;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/** Ties a {@link DeferredWrite} to a reactive transaction, and keeps it off the event loop. Needs spring-tx. */
final class ReactiveWrite implements TransactionSynchronization {

    private final TransactionContext transaction;
    private final SingletonSupplier<DeferredWrite> write;
    private volatile boolean hasStarted;

    private ReactiveWrite(TransactionContext transaction, Supplier<DeferredWrite> write) {
        this.transaction = transaction;
        this.write = SingletonSupplier.of(write);
    }

    static boolean isOpen(ContextView context) {
        TransactionContext transaction = context.getOrDefault(TransactionContext.class, null);
        return transaction != null
                && transaction.isActualTransactionActive()
                && transaction.getSynchronizations() != null;
    }

    static void register(ContextView context, Supplier<DeferredWrite> write) {
        TransactionContext transaction = context.get(TransactionContext.class);
        // The branches of a flatMap can run on several threads, and Spring's set is not thread-safe.
        synchronized (transaction) {
            new TransactionSynchronizationManager(transaction)
                    .registerSynchronization(new ReactiveWrite(transaction, write));
        }
    }

    /** Also prepares in a read-only transaction, because this is the last callback that can signal a failure to the subscriber. */
    @Override
    public Mono<Void> beforeCommit(boolean readOnly) {
        int writes = Objects.requireNonNull(transaction.getSynchronizations()).size();
        return offEventLoop(() -> {
            DeferredWrite created = write.obtain();
            hasStarted = true;
            created.prepare(writes);
        });
    }

    /** Writes here and not in {@code afterCommit}, whose failure Spring replaces with an error about its own state. */
    @Override
    public Mono<Void> afterCompletion(int status) {
        return switch (status) {
            case STATUS_COMMITTED -> complete(Completion.COMMITTED);
            case STATUS_ROLLED_BACK -> hasStarted ? complete(Completion.ROLLED_BACK) : Mono.empty();
            default -> hasStarted ? complete(Completion.UNKNOWN) : Mono.empty();
        };
    }

    private Mono<Void> complete(Completion completion) {
        return offEventLoop(() -> write.obtain().complete(completion));
    }

    private static Mono<Void> offEventLoop(Runnable step) {
        return Mono.<Void>fromRunnable(step).subscribeOn(Schedulers.boundedElastic());
    }
}
