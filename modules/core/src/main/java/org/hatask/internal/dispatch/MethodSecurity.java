package org.hatask.internal.dispatch;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.hatask.internal.execute.InvalidTaskException;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.support.Pointcuts;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/** Finds the Spring Security rules of a task. Uses only class names, because Spring Security is optional. */
public final class MethodSecurity {

    private static final String PACKAGE = "org.springframework.security.";
    private static final String ROLES_ALLOWED = "jakarta.annotation.security.RolesAllowed";
    private static final List<String> EXPRESSION_RULES =
            List.of(PACKAGE + "access.prepost.PreAuthorize", PACKAGE + "access.prepost.PostAuthorize");

    /** Matches an expression that reads the user. Other expressions, such as {@code permitAll()}, work without one. */
    private static final Pattern READS_USER = Pattern.compile("(?<![.#@'\\w])(authentication|principal|hasPermission"
            + "|has(Any|All)?(Role|Authorit)\\w*|is(Anonymous|RememberMe|(Fully)?Authenticated))\\b");

    private MethodSecurity() {}

    /**
     * Rejects a task whose method security would deny every attempt.
     *
     * @param propagatesUser whether tasks get the user of their caller
     * @throws InvalidTaskException if a task needs a user and has none
     */
    public static void requireUsers(
            ListableBeanFactory beans, Collection<TaskDefinition> tasks, boolean propagatesUser) {
        for (TaskDefinition task : tasks) {
            String rule = task.scheduled() || !propagatesUser ? findRuleThatNeedsUser(beans, task) : null;
            if (rule != null && task.scheduled()) {
                throw new InvalidTaskException(
                        "Task '" + task + "' has @Scheduled and " + rule
                                + ". A scheduled run has no user, so every run would be denied.",
                        "Move @Scheduled to a task without that rule. If the rule is on the class, override it on the"
                                + " method with @PreAuthorize(\"permitAll()\") or @PermitAll.");
            }
            if (rule != null) {
                throw new InvalidTaskException(
                        "Task '" + task + "' has " + rule + ", but ha.security.propagate-user is false."
                                + " The task has no user, so every call would be denied.",
                        "Remove the property, or move the rule to the method that calls the task.");
            }
        }
    }

    /** Returns the name of an enabled annotation that denies a call without a user, or null. */
    static @Nullable String findRuleThatNeedsUser(ListableBeanFactory beans, TaskDefinition task) {
        Method method = task.method();
        Class<?> type = ClassUtils.getUserClass(
                Objects.requireNonNullElse(beans.getType(task.beanName(), false), method.getDeclaringClass()));
        String rule = findRuleThatNeedsUser(method, type);
        return rule != null
                        && beans.getBeansOfType(Advisor.class, false, false).values().stream()
                                .anyMatch(advisor -> isSecurity(advisor) && applies(advisor, method, type))
                ? "@" + ClassUtils.getShortName(rule)
                : null;
    }

    private static @Nullable String findRuleThatNeedsUser(Method method, Class<?> type) {
        for (String name : EXPRESSION_RULES) {
            MergedAnnotation<?> rule = find(name, method, type);
            if (rule.isPresent() && READS_USER.matcher(rule.getString("value")).find()) {
                return name;
            }
        }
        String secured = PACKAGE + "access.annotation.Secured";
        if (find(secured, method, type).isPresent()) {
            return secured;
        }
        return find(ROLES_ALLOWED, method, type).isPresent()
                        && !annotations(method).isPresent("jakarta.annotation.security.PermitAll")
                ? ROLES_ALLOWED
                : null;
    }

    private static MergedAnnotation<?> find(String name, Method method, Class<?> type) {
        MergedAnnotation<?> onMethod = annotations(method).get(name);
        return onMethod.isPresent() ? onMethod : annotations(type).get(name);
    }

    private static MergedAnnotations annotations(AnnotatedElement element) {
        return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY);
    }

    static boolean isSecurity(Advisor advisor) {
        return advisor.getClass().getName().startsWith(PACKAGE)
                || advisor.getAdvice().getClass().getName().startsWith(PACKAGE);
    }

    static boolean applies(Advisor advisor, Method method, Class<?> type) {
        return !(advisor instanceof PointcutAdvisor pointcut)
                || Pointcuts.matches(pointcut.getPointcut(), method, type);
    }
}
