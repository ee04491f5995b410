package org.hatask.internal.masteronly;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.definition.Placement;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.proxy.TestSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.Lifecycle;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Reads and validates the declarations of the {@code @MasterOnly} beans, after the singletons have been created.
 *
 * @param partitions the configured partition counts by group, or null if the topology has no groups
 */
public record ComponentScanner(
        ConfigurableListableBeanFactory beans,
        ComponentPostProcessor processor,
        Supplier<TaskRegistry> tasks,
        @Nullable Map<String, Integer> partitions) {

    private static final Logger log = LoggerFactory.getLogger(ComponentScanner.class);

    /** Returns the names of all beans that are neither abstract nor the proxy of a scoped bean. */
    static List<String> candidates(ConfigurableListableBeanFactory beans) {
        return Arrays.stream(beans.getBeanDefinitionNames())
                .filter(name -> !beans.containsBeanDefinition(ScopedProxyUtils.getTargetBeanName(name)))
                .filter(name -> !beans.getBeanDefinition(name).isAbstract())
                .toList();
    }

    /** @throws InvalidMasterOnlyException if a declaration is invalid */
    List<ComponentDefinition> scan() {
        MasterOnlyValidator validator = new MasterOnlyValidator(beans);
        List<ComponentDefinition> found = new ArrayList<>();
        for (String name : candidates(beans)) {
            // For any other bean, typeOf could create a lazy FactoryBean.
            Class<?> known = AopUtils.isAopProxy(beans.getSingleton(name)) ? typeOf(name) : beans.getType(name, false);
            validator.checkMethods(ComponentPostProcessor.publicName(name), known);
            MasterOnly annotation = processor.annotation(name);
            if (annotation != null) {
                Class<?> type = typeOf(name);
                // Cold standby has validated its beans before changing their scope.
                if (!ColdStandby.SCOPE.equals(beans.getBeanDefinition(name).getScope())) {
                    validator.check(ComponentPostProcessor.publicName(name), type, beans.getMergedBeanDefinition(name));
                }
                processor.requireGuard(name);
                found.add(define(
                        ComponentPostProcessor.publicName(name),
                        annotation,
                        type != null && Lifecycle.class.isAssignableFrom(type)));
                Object singleton = beans.getSingleton(name);
                if (type != null && (singleton == null || !TestSupport.isMock(singleton))) {
                    new IdleBeanCheck(beans, name, type).run();
                    warnIfSchedulingIsOff(name, type);
                }
            }
        }
        processor.onScanned(found);
        return found;
    }

    /** Only warns, because tests and profiles switch scheduling off on purpose. */
    private void warnIfSchedulingIsOff(String name, Class<?> type) {
        if (beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length == 0
                && MasterOnlyValidator.annotations(type).anyMatch(found -> Scheduled.class.equals(found.getType()))) {
            log.warn(
                    "The @MasterOnly bean '{}' has @Scheduled, but scheduling is not enabled, so this node does not run"
                            + " its schedules. Add @EnableScheduling to the application",
                    ComponentPostProcessor.publicName(name));
        }
    }

    /** Returns the class behind any proxy, or the declared type of a bean that does not exist yet. */
    private @Nullable Class<?> typeOf(String name) {
        Object singleton = beans.getSingleton(name);
        return singleton != null
                ? AopProxyUtils.ultimateTargetClass(singleton)
                : AutoProxyUtils.determineTargetClass(beans, name);
    }

    private ComponentDefinition define(String name, MasterOnly annotation, boolean hasLifecycle) {
        String declared = resolve(annotation.group());
        Set<String> requires = Labels.parse(Arrays.stream(annotation.requires()).map(this::resolve));
        if (!declared.isEmpty() && !Placement.GROUP.matcher(declared).matches()) {
            throw invalid(
                    name,
                    "has the invalid group name '" + declared + "'",
                    "Use up to 50 letters, digits, dots, hyphens and underscores.");
        }
        if (!Labels.areValid(requires)) {
            throw invalid(name, "requires invalid labels", "Use " + Labels.SYNTAX + ".");
        }
        if (declared.isEmpty() && !requires.isEmpty()) {
            throw invalid(
                    name,
                    "requires labels without a group, and labels do not affect the election of the cluster's master",
                    "Set a group.");
        }
        if (partitions != null && partitions.getOrDefault(declared, 1) != 1) {
            throw invalid(
                    name,
                    "its group '" + declared + "' has several partitions, and so several masters",
                    "Give the bean a group of its own.");
        }
        String group = partitions == null ? "" : declared;
        for (TaskDefinition task : tasks.get().all()) {
            if (hasLifecycle
                    && task.signature().beanName().equals(name)
                    && (task.placement().role() != Role.MASTER
                            || !task.placement().group().equals(group))) {
                throw invalid(
                        name,
                        "its task '" + task + "' could run on a node where the bean is stopped",
                        "Declare the task with role = MASTER"
                                + (declared.isEmpty() ? " and no group" : " and group = \"" + declared + "\"")
                                + ", or move it to another bean.");
            }
        }
        return new ComponentDefinition(name, group, requires, hasLifecycle);
    }

    private String resolve(String text) {
        return String.valueOf(beans.resolveEmbeddedValue(text));
    }

    private static InvalidMasterOnlyException invalid(String name, String why, String remedy) {
        return MasterOnlyValidator.invalid(name, null, why, remedy);
    }
}
