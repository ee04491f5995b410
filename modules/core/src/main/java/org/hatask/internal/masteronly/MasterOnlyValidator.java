package org.hatask.internal.masteronly;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.MasterOnly;
import org.hatask.internal.codec.Supertypes;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.CommandLineRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.GenericApplicationListener;
import org.springframework.context.event.SmartApplicationListener;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;

/**
 * Rejects beans that do not support {@code @MasterOnly} at startup, with a reason and a remedy. Types of optional libraries are referenced by name.
 */
record MasterOnlyValidator(ConfigurableListableBeanFactory beans) {

    private static final String REMOVE_ANNOTATION_REMEDY =
            "Remove @MasterOnly from this bean, and mark the beans that contain the business logic instead.";

    static final String LIFECYCLE_REMEDY = "Implement SmartLifecycle, and move the code to start() and stop().";

    private static final Set<String> EVENTS_OUTSIDE_OF_A_RUN = Set.of(
            "org.springframework.context.event.ContextRefreshedEvent",
            "org.springframework.boot.context.event.ApplicationStartedEvent",
            "org.springframework.boot.context.event.ApplicationReadyEvent",
            "org.hatask.MasterGainedEvent",
            "org.hatask.MasterLostEvent");

    private static final String PART_OF_THE_CONTAINER =
            "is Spring infrastructure, which every node needs before a promotion";

    private static final Map<String, String> REASONS_BY_REFUSED_TYPE = new LinkedHashMap<>();

    static {
        REASONS_BY_REFUSED_TYPE.put(BeanPostProcessor.class.getName(), PART_OF_THE_CONTAINER);
        REASONS_BY_REFUSED_TYPE.put(BeanFactoryPostProcessor.class.getName(), PART_OF_THE_CONTAINER);
        REASONS_BY_REFUSED_TYPE.put(Advisor.class.getName(), PART_OF_THE_CONTAINER);
        REASONS_BY_REFUSED_TYPE.put(SchedulingConfigurer.class.getName(), "registers its jobs on every node");
        String queriedEarly = "is a listener that Spring queries for its event types before a promotion";
        REASONS_BY_REFUSED_TYPE.put(GenericApplicationListener.class.getName(), queriedEarly);
        REASONS_BY_REFUSED_TYPE.put(SmartApplicationListener.class.getName(), queriedEarly);
        String startedByWebServer = "is started by the web server, which runs on every node";
        REASONS_BY_REFUSED_TYPE.put("jakarta.servlet.Filter", startedByWebServer);
        REASONS_BY_REFUSED_TYPE.put("jakarta.servlet.Servlet", startedByWebServer);
        REASONS_BY_REFUSED_TYPE.put(
                "org.springframework.boot.web.servlet.ServletContextInitializer", startedByWebServer);
    }

    private static final Map<String, String> REASONS_BY_REFUSED_ANNOTATION = Map.of(
            Configuration.class.getName(),
            PART_OF_THE_CONTAINER,
            "org.aspectj.lang.annotation.Aspect",
            PART_OF_THE_CONTAINER,
            "org.springframework.boot.context.properties.ConfigurationProperties",
            "holds configuration properties, which every node needs");

    /** The listener annotations of messaging libraries are annotated with this annotation, except those of RocketMQ. */
    private static final String MESSAGE_MAPPING = "org.springframework.messaging.handler.annotation.MessageMapping";

    private static final String ROCKETMQ_LISTENER = "org.apache.rocketmq.spring.annotation.RocketMQMessageListener";
    private static final String ROCKETMQ_5_LISTENER = "org.apache.rocketmq.client.annotation.RocketMQMessageListener";

    /** The packages of the listener annotations that {@link MessageListeners} supports. */
    private static final Set<String> SUPPORTED_LISTENERS = Set.of(
            "org.springframework.kafka.annotation",
            "org.springframework.jms.annotation",
            "org.springframework.amqp.rabbit.annotation");

    static final String CONSUMER_REMEDY =
            "Declare the consumer outside of any bean with @MasterOnly, and so that it does not start by itself."
                    + " Then start and stop the consumer in a SmartLifecycle that has @MasterOnly.";

    /**
     * Validates a marked bean.
     *
     * @param type the declared type of the bean, or null if the type cannot be determined
     * @throws InvalidMasterOnlyException if the bean does not support {@code @MasterOnly}
     */
    void check(String name, @Nullable Class<?> type, BeanDefinition definition) {
        if (type == null) {
            throw invalid(
                    name,
                    type,
                    "has a type that cannot be determined before the bean is created",
                    "Declare the type of the bean.");
        }
        checkScope(name, type, definition);
        Class<?> factoryType = beans.getType(BeanFactory.FACTORY_BEAN_PREFIX + name, false);
        if (FactoryBean.class.isAssignableFrom(type)
                || (factoryType != null && FactoryBean.class.isAssignableFrom(factoryType))) {
            throw invalid(
                    name,
                    type,
                    "comes from a FactoryBean, which controls when the bean is created",
                    "Mark the beans that use this bean, or declare it with a @Bean method that returns the"
                            + " object itself.");
        }
        REASONS_BY_REFUSED_TYPE.forEach((refused, why) -> {
            if (Supertypes.include(type, Set.of(refused))) {
                throw invalid(name, type, why, REMOVE_ANNOTATION_REMEDY);
            }
        });
        if (ApplicationRunner.class.isAssignableFrom(type) || CommandLineRunner.class.isAssignableFrom(type)) {
            throw invalid(
                    name, type, "is a runner, which Spring Boot calls at the startup of every node", LIFECYCLE_REMEDY);
        }
        MergedAnnotations annotations = MergedAnnotations.from(type, SearchStrategy.TYPE_HIERARCHY);
        REASONS_BY_REFUSED_ANNOTATION.forEach((refused, why) -> {
            if (annotations.isPresent(refused)) {
                throw invalid(name, type, why, REMOVE_ANNOTATION_REMEDY);
            }
        });
        checkDeclaresNoBeans(name, type);
        checkMessageListeners(name, type);
        checkEventListeners(name, type);
    }

    /**
     * Refuses the annotation on a method that declares no bean. Is called for every bean.
     *
     * @throws InvalidMasterOnlyException if the type has such a method
     */
    void checkMethods(String name, @Nullable Class<?> type) {
        if (type == null || !TaskDefinitionFactory.canListMethods(type)) {
            return;
        }
        for (Method method : MethodIntrospector.selectMethods(
                type, (MethodFilter) each -> AnnotatedElementUtils.hasAnnotation(each, MasterOnly.class))) {
            if (!AnnotatedElementUtils.hasAnnotation(method, Bean.class) && !isFactoryMethod(method)) {
                throw new InvalidMasterOnlyException(
                        "The method " + method.getName() + " of bean '" + name + "' has @MasterOnly but declares no"
                                + " bean, so the annotation has no effect there.",
                        "Move @MasterOnly to the class, so that all its schedules and listeners run only on the master."
                                + " For one method, use @HaTask(role = Role.MASTER) instead.");
            }
        }
    }

    /** XML declares a bean without {@code @Bean}. */
    private boolean isFactoryMethod(Method method) {
        return Stream.of(beans.getBeanDefinitionNames())
                .anyMatch(name -> method.equals(
                        ((RootBeanDefinition) beans.getMergedBeanDefinition(name)).getResolvedFactoryMethod()));
    }

    /** Returns the annotations of the class and of its methods. */
    static Stream<MergedAnnotation<Annotation>> annotations(Class<?> type) {
        return Stream.concat(Stream.of(type), Stream.of(ReflectionUtils.getAllDeclaredMethods(type)))
                .flatMap(element -> MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY).stream());
    }

    /** Returns the annotations of message listeners. A plain {@code @MessageMapping} serves a client, like a web request. */
    static Stream<Class<?>> listenerAnnotations(Class<?> type) {
        return annotations(type)
                .map(found -> switch (found.getType().getName()) {
                    case MESSAGE_MAPPING -> found.getMetaSource();
                    case ROCKETMQ_LISTENER, ROCKETMQ_5_LISTENER -> found;
                    default -> null;
                })
                .filter(Objects::nonNull)
                .map(MergedAnnotation::getType);
    }

    private static void checkEventListeners(String name, Class<?> type) {
        for (Method method : ReflectionUtils.getUniqueDeclaredMethods(
                type, candidate -> ComponentPostProcessor.isListener(candidate, type))) {
            if (Modifier.isPrivate(method.getModifiers())
                    || Modifier.isFinal(method.getModifiers())
                    || (Modifier.isFinal(type.getModifiers())
                            && ClassUtils.getInterfaceMethodIfPossible(method, type)
                                    .equals(method))) {
                throw invalid(
                        name,
                        type,
                        "its listener " + method.getName() + " cannot be intercepted",
                        "Make the method and its class neither final nor private.");
            }
            for (Class<?> event : eventsOf(method)) {
                if (EVENTS_OUTSIDE_OF_A_RUN.contains(event.getName())) {
                    throw invalid(
                            name,
                            type,
                            "listens to " + event.getSimpleName()
                                    + ", which is usually published while the bean is stopped",
                            LIFECYCLE_REMEDY);
                }
            }
        }
    }

    static List<Class<?>> eventsOf(Method listener) {
        EventListener annotation = AnnotatedElementUtils.findMergedAnnotation(listener, EventListener.class);
        return List.of(
                annotation == null || annotation.classes().length == 0
                        ? listener.getParameterTypes()
                        : annotation.classes());
    }

    private static void checkScope(String name, Class<?> type, BeanDefinition definition) {
        String scope = definition.getScope();
        if (scope != null && !scope.isEmpty() && !scope.equals(BeanDefinition.SCOPE_SINGLETON)) {
            throw invalid(
                    name,
                    type,
                    "has the scope '" + scope + "', which has its own lifecycle",
                    "Remove the scope, or remove @MasterOnly and mark the beans that use it.");
        }
    }

    private void checkDeclaresNoBeans(String name, Class<?> type) {
        for (String other : beans.getBeanDefinitionNames()) {
            if (name.equals(beans.getBeanDefinition(other).getFactoryBeanName())) {
                throw invalid(
                        name,
                        type,
                        "declares other beans, such as '" + other + "', which depend on it",
                        REMOVE_ANNOTATION_REMEDY);
            }
        }
    }

    private static void checkMessageListeners(String name, Class<?> type) {
        for (Class<?> listener : listenerAnnotations(type).toList()) {
            if (!SUPPORTED_LISTENERS.contains(listener.getPackageName())) {
                String why = "has a listener with @" + listener.getSimpleName() + ", which would consume on every node";
                throw invalid(name, type, why, CONSUMER_REMEDY);
            }
        }
    }

    /** Returns the exception for an invalid declaration. */
    static InvalidMasterOnlyException invalid(String name, @Nullable Class<?> type, String why, String remedy) {
        return new InvalidMasterOnlyException(
                "Bean '" + name + "'" + (type == null ? "" : " of " + type.getName())
                        + " is marked with @MasterOnly but " + why + ".",
                remedy);
    }
}
