package org.hatask.internal.execute;

import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.withSettings;

import java.util.concurrent.Callable;
import org.hatask.internal.attempt.ArgumentSource;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.proxy.TaskProxies;
import org.springframework.beans.factory.BeanFactory;

/** Lets a test supply the body of a task as the argument of an attempt. */
public final class BodyInvoker {

    private BodyInvoker() {}

    /** Returns an invoker that calls the method of the task, unless the arguments come from {@link #running}. */
    public static TaskInvoker of(BeanFactory beans) {
        TaskInvoker real = new TaskInvoker(new TaskProxies(beans), new NoContext());
        return mock(TaskInvoker.class, withSettings().spiedInstance(real).defaultAnswer(call -> {
            boolean isInvoke = call.getMethod().getName().equals("invoke");
            return isInvoke && call.getArgument(1) instanceof Callable<?>[] body
                    ? body[0].call()
                    : call.callRealMethod();
        }));
    }

    public static ArgumentSource running(Callable<?> body) {
        return () -> new Callable<?>[] {body};
    }
}
