package org.hatask.test;

import org.hatask.internal.durable.transaction.Transaction;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.AbstractTestExecutionListener;
import org.springframework.test.context.transaction.TestTransaction;

/** Resets {@link TestTasks} before each test method, and makes submissions independent of the transaction of the test. */
final class TestTasksListener extends AbstractTestExecutionListener {

    /** Runs before the listener that calls the {@code @BeforeTransaction} methods, whose order is 4000. */
    @Override
    public int getOrder() {
        return 3900;
    }

    @Override
    public void beforeTestMethod(TestContext test) {
        if (usesTestTasks(test)) {
            test.getApplicationContext().getBean(TestTasks.class).reset();
            Transaction.ignoreOutermostWhile(() -> TestTransaction.isActive());
        }
    }

    /** Runs after the {@code @BeforeEach} methods and the {@code @Sql} scripts, which may have emptied the tables. */
    @Override
    public void beforeTestExecution(TestContext test) {
        if (usesTestTasks(test)) {
            test.getApplicationContext().getBean(TestTasks.class).restore();
        }
    }

    @Override
    public void afterTestMethod(TestContext test) {
        if (usesTestTasks(test)) {
            Transaction.ignoreOutermostWhile(() -> false);
        }
    }

    private static boolean usesTestTasks(TestContext test) {
        return TestContextAnnotationUtils.hasAnnotation(test.getTestClass(), AutoConfigureTestTasks.class);
    }
}
