package org.hatask.internal.intercept;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.Pointcuts;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.Operator;
import org.springframework.expression.spel.ast.OperatorNot;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;

/** Finds the Spring Security rules of a task. Uses only class names, because Spring Security is optional. */
public final class MethodSecurity {

    private static final String PACKAGE = "org.springframework.security.";
    private static final String ROLES_ALLOWED = "jakarta.annotation.security.RolesAllowed";
    private static final String PRE_FILTER = PACKAGE + "access.prepost.PreFilter";
    private static final List<String> EXPRESSION_RULES =
            List.of(PACKAGE + "access.prepost.PreAuthorize", PACKAGE + "access.prepost.PostAuthorize");

    /** The methods and properties of Spring Security's expressions that throw if there is no user. */
    private static final Set<String> USER_OPERATIONS = Set.of(
            "authentication",
            "principal",
            "hasPermission",
            "hasRole",
            "hasAnyRole",
            "hasAllRoles",
            "hasAuthority",
            "hasAnyAuthority",
            "hasAllAuthorities",
            "isAnonymous",
            "isRememberMe",
            "isAuthenticated",
            "isFullyAuthenticated");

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
            if (task.stored().bulk() > 0) {
                requireNoUserInBulk(beans, task);
            }
            if (task.isImported()) {
                requireNoRuleAboutResult(beans, task);
            }
            String rule = task.schedule().isDeclared() || !propagatesUser ? findRuleThatNeedsUser(beans, task) : null;
            if (rule != null && task.schedule().isDeclared()) {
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

    /** A client checks only the rules before the call, and cannot see whether the executing application has method security. */
    private static void requireNoRuleAboutResult(ListableBeanFactory beans, TaskDefinition task) {
        Method method = task.signature().method();
        Class<?> type = typeOf(beans, task);
        for (String rule : List.of("PostAuthorize", "PostFilter")) {
            if (find(PACKAGE + "access.prepost." + rule, method, type).isPresent() && isSecured(beans, method, type)) {
                throw new InvalidTaskException(
                        "The imported task '" + task + "' has @" + rule + ", which a client does not apply.",
                        "Move the rule to the method that calls the task, or to the implementation in an application"
                                + " with @EnableMethodSecurity.");
            }
        }
    }

    /** A filter is refused whatever its expression, because the tasks of dropped items would succeed without an error. */
    private static void requireNoUserInBulk(ListableBeanFactory beans, TaskDefinition task) {
        Method method = task.signature().method();
        Class<?> type = typeOf(beans, task);
        String rule = find(PRE_FILTER, method, type).isPresent() && isSecured(beans, method, type)
                ? "@PreFilter"
                : findRuleThatNeedsUser(beans, task);
        if (rule != null) {
            throw new InvalidTaskException(
                    "Task '" + task + "' has bulk and " + rule + ". A run joins the calls of different users and has no"
                            + " user itself, so the rule cannot be applied.",
                    "Move the rule to the method that calls the task, or remove bulk. If @PreAuthorize is on the class,"
                            + " override it on the method with @PreAuthorize(\"permitAll()\").");
        }
    }

    /**
     * Rejects a durable task of a cold standby's bean if the task has method security. {@link SubmissionCheck} needs the bean, so
     * every user could store the task, and thereby replace a waiting task, halt a key or run the failure handler.
     */
    public static void requireNoRule(ListableBeanFactory beans, TaskDefinition task) {
        if (isSecured(
                beans,
                task.signature().method(),
                AopUtils.getTargetClass(beans.getBean(task.signature().beanName())))) {
            throw new InvalidTaskException(
                    "Task '" + task
                            + "' is durable and has method security, but its @MasterOnly bean does not exist on a"
                            + " backup with ha.standby=cold. So a submission cannot be authorized.",
                    "Move the task to a bean without @MasterOnly, set role = MASTER, and call the marked bean from there.");
        }
    }

    /** Returns the name of an enabled annotation that denies a call without a user, or null. */
    static @Nullable String findRuleThatNeedsUser(ListableBeanFactory beans, TaskDefinition task) {
        Method method = task.signature().method();
        Class<?> type = typeOf(beans, task);
        String rule = findRuleThatNeedsUser(method, type);
        return rule != null && isSecured(beans, method, type) ? "@" + ClassUtils.getShortName(rule) : null;
    }

    private static Class<?> typeOf(ListableBeanFactory beans, TaskDefinition task) {
        return ClassUtils.getUserClass(Objects.requireNonNullElse(
                beans.getType(task.signature().beanName(), false),
                task.signature().method().getDeclaringClass()));
    }

    private static boolean isSecured(ListableBeanFactory beans, Method method, Class<?> type) {
        return beans.getBeansOfType(Advisor.class, false, false).values().stream()
                .anyMatch(advisor -> isSecurity(advisor) && applies(advisor, method, type));
    }

    private static @Nullable String findRuleThatNeedsUser(Method method, Class<?> type) {
        for (String name : EXPRESSION_RULES) {
            MergedAnnotation<?> rule = find(name, method, type);
            if (rule.isPresent() && alwaysReadsUser(rule.getString("value"))) {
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

    /** Returns whether the first operand, which is evaluated in every case, reads the user. */
    private static boolean alwaysReadsUser(String expression) {
        try {
            return !expression.isBlank()
                    && alwaysReadsUser(
                            new SpelExpressionParser().parseRaw(expression).getAST());
        } catch (ParseException e) {
            // The text may be a template that Spring Security completes.
            return false;
        }
    }

    private static boolean alwaysReadsUser(SpelNode node) {
        if (node instanceof Operator || node instanceof OperatorNot || node instanceof CompoundExpression) {
            return alwaysReadsUser(node.getChild(0));
        }
        return (node instanceof MethodReference method && USER_OPERATIONS.contains(method.getName()))
                || (node instanceof PropertyOrFieldReference property && USER_OPERATIONS.contains(property.getName()));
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
