package org.hatask.internal.durable.transaction;

import java.lang.reflect.Method;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.config.OptionalMethods;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Detects the transaction of baomidou's {@code @DSTransactional}, which bypasses Spring's transaction managers. The library is optional,
 * so its class is looked up by name. Thread-safe.
 */
public final class BaomidouTransaction {

    private static final String CONTEXT = "com.baomidou.dynamic.datasource.tx.TransactionContext";

    private static final @Nullable Method GET_ID =
            OptionalMethods.find(BaomidouTransaction.class.getClassLoader(), CONTEXT, "getXID");

    private BaomidouTransaction() {}

    /** Refuses the submission of a task if the calling thread is in such a transaction, and in no transaction of Spring. */
    public static void refuseSubmission(String task) {
        if (GET_ID != null && ReflectionUtils.invokeMethod(GET_ID, null) != null && !Transaction.isOpen()) {
            throw new HaTaskRejectedException(
                    "Task " + task + " was not submitted: its caller is in a transaction of @DSTransactional, which the"
                            + " task store cannot join. The task would start before the commit, and also after a"
                            + " rollback. Submit the task after the @DSTransactional method has returned.",
                    task,
                    null);
        }
    }
}
