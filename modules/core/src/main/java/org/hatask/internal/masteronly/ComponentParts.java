package org.hatask.internal.masteronly;

import java.util.List;
import org.springframework.context.Lifecycle;

/**
 * Finds further parts of a {@code @MasterOnly} bean that must run only with the bean, such as the containers of its
 * message listeners. Every bean of this type is used.
 */
@FunctionalInterface
public interface ComponentParts {

    /**
     * Returns the parts of a bean. Called before each start of the parts, after the application context has been
     * refreshed and the bean itself has been started.
     *
     * <p>The parts start after the bean and stop before the bean, on a thread that has the bean's {@code TaskContext}.
     * A part must pass that context on to its own threads. {@code stop()} must block until
     * the part has stopped, and is called even if the part is not running. If {@code start()} throws or {@code
     * isRunning()} becomes false, the component has failed; {@code toString()} names the part in the problem.
     *
     * @param bean the instance; with cold standby, each start has a new instance
     */
    List<? extends Lifecycle> find(String beanName, Object bean);
}
