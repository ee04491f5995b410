package org.hatask.internal.durable;

import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.transaction.TransactionScope;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalApplicationListenerAdapter;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Submits a durable task when its event is published, so that the task is stored in the publishing transaction.
 * Spring's listener would submit the task after the commit, and a crash between the commit and the submission would lose the event.
 * Needs spring-tx. Thread-safe.
 *
 * <p>This class is deliberately not a {@code TransactionalApplicationListener}. Spring Modulith would store the event
 * of such a listener a second time, in its own registry.
 */
public final class DurableEventListener extends ApplicationListenerMethodAdapter {

    private static final Logger log = LoggerFactory.getLogger(DurableEventListener.class);

    private final String task;
    private final @Nullable TransactionPhase phase;
    private final Supplier<TaskManager> manager;
    private final AtomicBoolean warned = new AtomicBoolean();

    /**
     * Creates the listener.
     *
     * @param method the task's method in the form that can be called on the bean's proxy
     * @param phase the phase of a {@code @TransactionalEventListener}; null for a plain {@code @EventListener}
     */
    public DurableEventListener(
            TaskDefinition task,
            Class<?> beanClass,
            Method method,
            @Nullable TransactionPhase phase,
            Supplier<TaskManager> manager) {
        super(task.signature().beanName(), beanClass, method);
        this.task = task.name();
        this.phase = phase;
        this.manager = manager;
    }

    /** Keeps the submission on the publisher's thread even if the application's multicaster has an executor. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (phase != null && event.getSource() instanceof TransactionContext && !Transaction.isOpen()) {
            // The task store cannot join a reactive transaction.
            warnNotAtomic();
            processIn(phase == TransactionPhase.AFTER_COMPLETION ? phase : TransactionPhase.AFTER_COMMIT, event);
            return;
        }
        if (phase == TransactionPhase.AFTER_COMPLETION && Transaction.isOpen()) {
            // A rollback discards the task.
            // This comes first, because the submission throws in a transaction that has already failed.
            processIn(TransactionPhase.AFTER_ROLLBACK, event);
        }
        try {
            processEvent(event);
        } catch (RuntimeException e) {
            // The publisher must not commit without the event, even if the publisher catches the exception.
            TransactionScope.preventCommit(e);
            throw e;
        }
    }

    @Override
    protected @Nullable Object doInvoke(@Nullable Object... arguments) {
        if (!warned.get()
                && Transaction.isOpen()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                && !manager.get().store().joinsTransaction()) {
            warnNotAtomic();
        }
        return super.doInvoke(arguments);
    }

    private void processIn(TransactionPhase laterPhase, ApplicationEvent event) {
        TransactionalApplicationListenerAdapter<ApplicationEvent> later =
                new TransactionalApplicationListenerAdapter<>(this::processOffEventLoop);
        later.setTransactionPhase(laterPhase);
        later.onApplicationEvent(event);
    }

    /** A reactive transaction completes on the event loop of its driver, which must not wait for the task store. */
    private void processOffEventLoop(ApplicationEvent event) {
        if (!Schedulers.isInNonBlockingThread()) {
            processEvent(event);
            return;
        }
        Mono.fromRunnable(() -> processEvent(event))
                .subscribeOn(Schedulers.boundedElastic())
                .subscribe(
                        null,
                        error -> log.error(
                                "An event of the durable listener {} could not be stored after its transaction, and is"
                                        + " lost. Fix the cause, and publish the event again",
                                task,
                                error));
    }

    private void warnNotAtomic() {
        if (!warned.getAndSet(true)) {
            log.warn(
                    "The events of the durable listener {} are stored after the publishing transaction has committed,"
                            + " because the task store cannot join that transaction. An event is lost if the node dies"
                            + " or the store fails between the commit and the submission. Use a JDBC or JPA transaction on the"
                            + " data source of the task store (ha.task-store.data-source)",
                    task);
        }
    }
}
