package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes the application a <em>client</em>, which calls the tasks that another application executes. Put it on a
 * configuration class, and set {@code ha.cluster} to the name of the other application's cluster.
 *
 * <pre>
 * &#64;SpringBootApplication
 * &#64;ImportHaTasks(Renderer.class)
 * class Api {}
 * </pre>
 *
 * <p>Each interface becomes a bean, whose {@link HaTask} methods run in the application that implements the interface.
 * A client executes no tasks and never becomes master. It writes the attempts, the priority, the key and the order of a
 * durable task as the interface declares them. The executing application decides the limits, the slots, the timeout of a
 * stored task, {@link HaTask#then()} and {@link HaTask#onFailure()}.
 *
 * <p><b>If the application has a bean for each of the interfaces, the annotation does nothing,</b> and the application
 * executes the tasks itself. A decorator or a stub is such a bean, too.
 *
 * <p>Otherwise the startup fails unless these rules hold:
 *
 * <ul>
 *   <li>The application has no tasks of its own, no {@link MasterOnly} beans, and no bean for any of the interfaces.
 *   <li>Each abstract method is a task, and has a {@link HaTask#name()} on the method or on its interface. A default
 *       method that is no task runs in the client.
 *   <li>A durable task has a {@link HaTask#retry()} or {@link NodeLoss#FAIL}.
 *   <li>No task has a {@link HaTask#group()}, an {@link HaTask#offRole()} or {@code @Scheduled}.
 *   <li>A task whose limit needs a key has its {@link TaskKey} in the interface.
 *   <li>With method security, no task has {@code @PostAuthorize} or {@code @PostFilter}.
 *   <li>{@code ha.cluster} is set, except on a standalone node. {@code ha.topology} is {@code cluster}, and
 *       {@code ha.node.accepts-tasks} is not set to true.
 * </ul>
 *
 * <p>A condition such as {@code @ConditionalOnBean} does not find an imported interface, because Spring evaluates
 * conditions earlier.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface ImportHaTasks {

    /** Lists the interfaces with the tasks. They have no type parameters, and their tasks belong to one cluster. */
    Class<?>[] value();
}
