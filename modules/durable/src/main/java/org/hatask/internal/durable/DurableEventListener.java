package org.hatask.internal.durable;

import java.lang.reflect.Method;
import java.util.function.Supplier;
import org.hatask.HaTasks;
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
import reactor.util.context.Context;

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
    private final Supplier<HaTasks> tasks;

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
            Supplier<HaTasks> tasks) {
        super(task.signature().beanName(), beanClass, method);
        this.task = task.name();
        this.phase = phase;
        this.tasks = tasks;
    }

    /** Keeps the submission on the publisher's thread even if the application's multicaster has an executor. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        TransactionContext reactive =
                event.getSource() instanceof TransactionContext source && !Transaction.isOpen() ? source : null;
        if (phase == TransactionPhase.AFTER_COMPLETION && (reactive != null || Transaction.isOpen())) {
            // A rollback discards the task.
            // This comes first, because the submission throws in a transaction that has already failed.
            processAfterRollback(event, reactive != null);
        }
        if (reactive != null) {
            submitReactive(event, Context.of(TransactionContext.class, reactive));
            return;
        }
        try {
            processEvent(event);
        } catch (RuntimeException e) {
            // The publisher must not commit without the event, even if the publisher catches the exception.
            TransactionScope.preventCommit(e);
            throw e;
        }
    }

    private void processAfterRollback(ApplicationEvent event, boolean isReactive) {
        TransactionalApplicationListenerAdapter<ApplicationEvent> later = new TransactionalApplicationListenerAdapter<>(
                isReactive ? same -> submitReactive(same, Context.empty()) : this::processEvent);
        later.setTransactionPhase(TransactionPhase.AFTER_ROLLBACK);
        later.onApplicationEvent(event);
    }

    /** In an open transaction, the subscription completes at once, and the commit reports a failure. */
    private void submitReactive(ApplicationEvent event, Context context) {
        @Nullable Object[] arguments = resolveArguments(event);
        if (arguments == null || !shouldHandle(event)) {
            return;
        }
        tasks.get()
                .prepare(() -> doInvoke(arguments))
                .submitReactive()
                .contextWrite(context)
                .subscribe(
                        null,
                        error -> log.error(
                                "An event of the durable listener {} could not be stored after its transaction, and is"
                                        + " lost. Fix the cause, and publish the event again",
                                task,
                                error));
    }
}
