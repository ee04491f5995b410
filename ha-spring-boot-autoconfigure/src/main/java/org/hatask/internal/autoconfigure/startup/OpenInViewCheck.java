package org.hatask.internal.autoconfigure.startup;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.codec.Supertypes;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Fails the startup if Spring Boot's default {@code open-in-view} lets a web request undo the changes of a direct task. The request keeps
 * its entities during the call, and the task changes the same rows in a session of its own.
 *
 * <p>Follows the declared types of fields and constructor parameters, because Spring records no dependency for a lazy injection or for a
 * bean that does not exist yet.
 */
public final class OpenInViewCheck implements SmartInitializingSingleton {

    private static final String PROPERTY = "spring.jpa.open-in-view";

    /** Registers Spring Boot's interceptor. This bean is missing if the application declares an interceptor or a filter of its own. */
    private static final String BOOT_BEAN = "openEntityManagerInViewInterceptorConfigurer";

    /** The types that reach a relational database, and the factory beans of such repositories. All these libraries are optional. */
    private static final Set<String> DATA_ACCESS = Set.of(
            "com.querydsl.jpa.JPQLQueryFactory",
            "jakarta.persistence.EntityManager",
            "jakarta.persistence.EntityManagerFactory",
            "javax.sql.DataSource",
            "org.apache.ibatis.session.SqlSession",
            "org.apache.ibatis.session.SqlSessionFactory",
            "org.jdbi.v3.core.Jdbi",
            "org.jooq.DSLContext",
            "org.mybatis.spring.mapper.MapperFactoryBean",
            "org.springframework.data.jdbc.core.JdbcAggregateOperations",
            "org.springframework.data.jdbc.repository.support.JdbcRepositoryFactoryBean",
            "org.springframework.data.jpa.repository.JpaRepository",
            "org.springframework.data.jpa.repository.support.JpaRepositoryFactoryBean",
            "org.springframework.jdbc.core.JdbcOperations",
            "org.springframework.jdbc.core.namedparam.NamedParameterJdbcOperations",
            "org.springframework.jdbc.core.simple.JdbcClient",
            "org.springframework.jdbc.core.simple.SimpleJdbcCallOperations",
            "org.springframework.jdbc.core.simple.SimpleJdbcInsertOperations",
            "org.springframework.transaction.PlatformTransactionManager",
            "org.springframework.transaction.support.TransactionOperations");

    private static final List<String> TRANSACTIONAL =
            List.of("org.springframework.transaction.annotation.Transactional", "jakarta.transaction.Transactional");

    private final ConfigurableListableBeanFactory beans;
    private final Environment environment;
    private final Supplier<TaskRegistry> tasks;
    private final Set<String> visitedBeans = new HashSet<>();

    public OpenInViewCheck(
            ConfigurableListableBeanFactory beans, Environment environment, Supplier<TaskRegistry> tasks) {
        this.beans = beans;
        this.environment = environment;
        this.tasks = tasks;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (!beans.containsBeanDefinition(BOOT_BEAN) || environment.containsProperty(PROPERTY)) {
            return;
        }
        for (TaskDefinition task : tasks.get().all()) {
            String access = task.isDurable() || task.schedule().isDeclared()
                    ? null
                    : findAccess(task.signature().beanName());
            if (access != null) {
                throw new ConfigurationException(
                        "The property " + PROPERTY + " is not set, and task " + task + " can change the database: its "
                                + access + ". By default, a web request keeps the entities that it has loaded. If the"
                                + " request calls the task and then saves such an entity, it silently undoes the"
                                + " task's changes.",
                        "Set " + PROPERTY + "=false, also in the tests if they have their own application.properties."
                                + " This ends lazy loading in views and controllers. With " + PROPERTY + "=true the"
                                + " application starts too, but requests can undo the changes of tasks, and hold a"
                                + " connection while they wait for a task.");
            }
        }
    }

    /** Describes how the bean reaches the database. Returns null if it does not, or if the bean has been examined before. */
    private @Nullable String findAccess(String name) {
        Class<?> type = visitedBeans.add(name) ? classOf(name) : null;
        if (type == null) {
            return null;
        }
        String bean = "bean '" + name + "' ";
        if (isRepository(name)) {
            return bean + "is a repository";
        }
        if (isTransactional(type)) {
            return bean + "is transactional";
        }
        for (ResolvableType injected : injectedTypes(type)) {
            if (Supertypes.include(injected.toClass(), DATA_ACCESS)) {
                return bean + "uses " + injected.toClass().getName();
            }
            for (String other : candidates(injected)) {
                String access = isRepository(other) || belongsToApplication(other) ? findAccess(other) : null;
                if (access != null) {
                    return bean + "uses " + access.replaceFirst("' ", "', which ");
                }
            }
        }
        return null;
    }

    private @Nullable Class<?> classOf(String name) {
        Object bean = beans.containsSingleton(name) ? beans.getSingleton(name) : null;
        Class<?> type = bean == null || bean instanceof FactoryBean
                ? beans.getType(name, false)
                : AopProxyUtils.ultimateTargetClass(bean);
        return type == null ? null : ClassUtils.getUserClass(type);
    }

    private boolean isRepository(String name) {
        Class<?> factory = beans.getType(BeanFactory.FACTORY_BEAN_PREFIX + name, false);
        return factory != null && Supertypes.include(factory, DATA_ACCESS);
    }

    private static boolean isTransactional(Class<?> type) {
        return Stream.<AnnotatedElement>concat(
                        Stream.of(type), Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type)))
                .map(element -> MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY))
                .anyMatch(annotations -> TRANSACTIONAL.stream().anyMatch(annotations::isPresent));
    }

    private static List<ResolvableType> injectedTypes(Class<?> type) {
        List<ResolvableType> types = new ArrayList<>();
        ReflectionUtils.doWithFields(
                type,
                field -> addWithElements(ResolvableType.forField(field, type), types),
                field -> !Modifier.isStatic(field.getModifiers()));
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            for (int i = 0; i < constructor.getParameterCount(); i++) {
                addWithElements(ResolvableType.forConstructorParameter(constructor, i), types);
            }
        }
        return types;
    }

    /** Adds also the content of an array, a collection, an {@code Optional} or a provider. */
    private static void addWithElements(ResolvableType type, List<ResolvableType> types) {
        // A type variable can be its own bound.
        if (types.stream().noneMatch(known -> known.getType().equals(type.getType()))) {
            types.add(type);
            Stream.of(type.isArray() ? new ResolvableType[] {type.getComponentType()} : type.getGenerics())
                    .forEach(element -> addWithElements(element, types));
        }
    }

    /** A type of the JDK without type arguments, such as {@code Object}, would match unrelated beans. */
    private List<String> candidates(ResolvableType type) {
        boolean isGeneral =
                type.toClass().getName().startsWith("java.") && (!type.hasGenerics() || type.hasUnresolvableGenerics());
        return isGeneral
                ? List.of()
                : Stream.of(beans.getBeanNamesForType(type, true, false))
                        .map(BeanFactoryUtils::transformedBeanName)
                        .toList();
    }

    /** The beans of Spring and of auto-configurations, such as {@code HaTasks}, do not change the application's entities. */
    private boolean belongsToApplication(String name) {
        Class<?> type = classOf(name);
        if (type == null
                || !beans.containsBeanDefinition(name)
                || Stream.of("java.", "org.springframework.", "org.hatask.internal.")
                        .anyMatch(type.getName()::startsWith)) {
            return false;
        }
        return !(beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
                && definition.getResolvedFactoryMethod() != null
                && MergedAnnotations.from(definition
                                .getResolvedFactoryMethod()
                                .getDeclaringClass()
                                .getNestHost())
                        .isPresent(AutoConfiguration.class));
    }
}
