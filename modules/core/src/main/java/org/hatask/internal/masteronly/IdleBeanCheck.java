package org.hatask.internal.masteronly;

import java.lang.annotation.Annotation;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.codec.Supertypes;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.profile.ApplicationFiles;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Refuses a {@code @MasterOnly} bean whose work the master cannot start and stop, and which would therefore run on every node.
 *
 * @param name the name of the bean's definition
 * @param type the class of the bean, or its declared type if the bean does not exist yet
 */
record IdleBeanCheck(ConfigurableListableBeanFactory beans, String name, Class<?> type) {

    private static final List<String> INIT_ANNOTATIONS =
            List.of("jakarta.annotation.PostConstruct", "javax.annotation.PostConstruct");

    private static final Set<String> FUNCTIONS = Set.of(
            Consumer.class.getName(),
            BiConsumer.class.getName(),
            Function.class.getName(),
            BiFunction.class.getName(),
            Supplier.class.getName(),
            "kotlin.Function");

    private static final String STREAM = "org.springframework.cloud.stream.function.FunctionConfiguration";

    private static final String COLD_REMEDY =
            " If the bean is marked for a cold standby, set ha.standby=cold in the file of a profile, which need not be active.";

    /** Checks a bean with an init method before that method runs, because a thread that it starts would outlive the failed startup. */
    void beforeInitialization() {
        if (hasInitMethod()) {
            run();
        }
    }

    /** @throws InvalidMasterOnlyException if the annotation would not take effect */
    void run() {
        // The property also counts, because a standalone node of such an application has no cold standby.
        if (ColdStandby.SCOPE.equals(definition().getScope())
                || isCold(environment().getProperty("ha.standby", ""))) {
            return;
        }
        if (hasUncontrolledEndpoint()) {
            throw invalid(
                    "declares an endpoint of Spring Integration, which would run on every node, or with autoStartup = \"false\" on none",
                    MasterOnlyValidator.CONSUMER_REMEDY);
        }
        if (isBoundFunction() && !startsOwnBinding()) {
            throw invalid(
                    "is a function of Spring Cloud Stream, which would call it on every node",
                    MasterOnlyValidator.CONSUMER_REMEDY);
        }
        // The class of a lazy bean may have work that its declared type lacks. That class is checked when the bean is
        // created.
        if (hasWork() || Modifier.isAbstract(type.getModifiers())) {
            return;
        }
        // Tasks go where their own role says, so a bean with tasks is no mistake.
        if ((!hasInitMethod() && TaskDefinitionFactory.hasTasks(type)) || hasColdProfile()) {
            return;
        }
        throw hasInitMethod()
                ? invalid(
                        "has an init method, such as @PostConstruct, and no lifecycle, schedule or listener that runs before"
                                + " the shutdown. The init method and the work that it starts would run on every node",
                        MasterOnlyValidator.LIFECYCLE_REMEDY + COLD_REMEDY)
                : invalid(
                        "has no lifecycle, schedule or supported listener, so its methods would run on every node that calls them",
                        "For a method that your own code calls, use @HaTask(role = Role.MASTER) instead. If a library calls the bean: "
                                + MasterOnlyValidator.CONSUMER_REMEDY + COLD_REMEDY);
    }

    private boolean hasWork() {
        return Lifecycle.class.isAssignableFrom(type)
                || hasAnnotation(List.of(Scheduled.class.getName()))
                || hasEventListener()
                || MasterOnlyValidator.listenerAnnotations(type).findAny().isPresent();
    }

    /** Beside an init method, a listener for the shutdown does not count, because it ends the work that the init method has started. */
    private boolean hasEventListener() {
        return Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
                .filter(method -> !method.isBridge())
                .filter(method -> ComponentPostProcessor.isListener(method, type)
                        || AnnotatedElementUtils.hasAnnotation(method, EventListener.class))
                .flatMap(method -> MasterOnlyValidator.eventsOf(method).stream())
                .anyMatch(event -> event != ContextClosedEvent.class || !hasInitMethod());
    }

    private boolean hasInitMethod() {
        return StringUtils.hasText(definition().getInitMethodName())
                || InitializingBean.class.isAssignableFrom(type)
                || SmartInitializingSingleton.class.isAssignableFrom(type)
                || hasAnnotation(INIT_ANNOTATIONS);
    }

    private boolean hasColdProfile() {
        return new ApplicationFiles(beans, environment()).isSetInAnyFile("ha.standby", IdleBeanCheck::isCold);
    }

    private static boolean isCold(String standby) {
        return standby.strip().equalsIgnoreCase("cold");
    }

    /**
     * Returns whether an annotation such as {@code @InboundChannelAdapter} declares an endpoint that does not follow the master. Only a
     * {@code SmartLifecycle} may start its own endpoint, because the sources of that library are a {@code Lifecycle} that does not.
     */
    private boolean hasUncontrolledEndpoint() {
        Stream<MergedAnnotation<Annotation>> ofBeanMethod = Stream.ofNullable(
                        definition().getResolvedFactoryMethod())
                .flatMap(method -> MergedAnnotations.from(method).stream());
        return Stream.concat(MasterOnlyValidator.annotations(type), ofBeanMethod)
                .filter(found -> found.getType().getPackageName().equals("org.springframework.integration.annotation"))
                .flatMap(found -> found.getValue("autoStartup", String.class).stream())
                .map(environment()::resolvePlaceholders)
                .anyMatch(autoStartup ->
                        !autoStartup.equalsIgnoreCase("false") || !SmartLifecycle.class.isAssignableFrom(type));
    }

    /** Spring Cloud Stream binds the functions of its definition, and without a definition any function that it finds. */
    private boolean isBoundFunction() {
        if (!Supertypes.include(type, FUNCTIONS)) {
            return false;
        }
        String definition = environment().getProperty("spring.cloud.function.definition", "");
        return definition.isBlank()
                ? ClassUtils.isPresent(STREAM, beans.getBeanClassLoader())
                        && !isOff("spring.cloud.stream.function.autodetect")
                : List.of(StringUtils.tokenizeToStringArray(definition, ";|,")).contains(name);
    }

    private boolean startsOwnBinding() {
        String binding = Supplier.class.isAssignableFrom(type) ? "-out-0.producer" : "-in-0.consumer";
        return SmartLifecycle.class.isAssignableFrom(type)
                && Stream.of(".auto-startup", ".autoStartup")
                        .anyMatch(setting -> isOff("spring.cloud.stream.bindings." + name + binding + setting));
    }

    private boolean isOff(String property) {
        return "false".equalsIgnoreCase(environment().getProperty(property));
    }

    private boolean hasAnnotation(List<String> names) {
        return MasterOnlyValidator.annotations(type)
                .anyMatch(found -> names.contains(found.getType().getName()));
    }

    private RootBeanDefinition definition() {
        return (RootBeanDefinition) beans.getMergedBeanDefinition(name);
    }

    private Environment environment() {
        return beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class);
    }

    private InvalidMasterOnlyException invalid(String why, String remedy) {
        return MasterOnlyValidator.invalid(ComponentPostProcessor.publicName(name), type, why, remedy);
    }
}
