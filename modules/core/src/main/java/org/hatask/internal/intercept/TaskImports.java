package org.hatask.internal.intercept;

import static org.hatask.internal.definition.TaskDefinition.IMPORT_PREFIX;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.ImportHaTasks;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Registers an {@link ImportStub} as the bean for each interface in {@link ImportHaTasks}, unless the application implements them all.
 * These beans make the application a <em>client</em>. Their calls are intercepted like those of any other bean with tasks.
 */
public final class TaskImports implements BeanDefinitionRegistryPostProcessor {

    private static final Logger log = LoggerFactory.getLogger(TaskImports.class);

    /** Returns whether the application imports its tasks. The result is final before the first ordinary bean is created. */
    public static boolean isClient(ListableBeanFactory beans) {
        return Arrays.stream(beans.getBeanDefinitionNames()).anyMatch(name -> name.startsWith(IMPORT_PREFIX));
    }

    /**
     * Does nothing. The interface makes this class run after all other definitions are registered, but before the ordinary
     * post-processors, one of which replaces beans with a test's mocks.
     */
    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {}

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        List<Class<?>> imports = Arrays.stream(beans.getBeanNamesForType(Object.class, true, false))
                .flatMap(name -> beans.findAllAnnotationsOnBean(name, ImportHaTasks.class, false).stream())
                .flatMap(annotation -> Arrays.stream(annotation.value()))
                .distinct()
                .toList();
        Map<String, String> implementations = implementations(beans, imports);
        if (implementations.isEmpty()) {
            imports.forEach(TaskImports::check);
            // With a bean of its own, an interface that another import extends could not be injected.
            imports.stream()
                    .filter(type -> imports.stream().noneMatch(other -> other != type && type.isAssignableFrom(other)))
                    .forEach(type -> register((BeanDefinitionRegistry) beans, type));
        } else if (implementations.size() == imports.size()) {
            log.info(
                    "@ImportHaTasks has no effect, because the application has a bean for each interface: {}. This node"
                            + " is no client, and executes these tasks itself",
                    implementations);
        } else {
            throw new InvalidTaskException(
                    "The application has a bean for only some of the interfaces in @ImportHaTasks: " + implementations
                            + ". An application either executes the tasks of its cluster, or is a client.",
                    "Remove these beans, or add a bean for each other interface of "
                            + imports.stream().map(Class::getName).toList() + ". In a test, use @MockitoBean.");
        }
    }

    /** Returns the name of one of the application's own beans for each interface that has one, by the name of the interface. */
    private static Map<String, String> implementations(ListableBeanFactory beans, List<Class<?>> imports) {
        Map<String, String> found = new LinkedHashMap<>();
        for (Class<?> type : imports) {
            Arrays.stream(beans.getBeanNamesForType(type, true, false))
                    .filter(name -> !name.startsWith(IMPORT_PREFIX))
                    .forEach(name -> found.putIfAbsent(type.getName(), name));
        }
        return found;
    }

    private static void check(Class<?> type) {
        if (!type.isInterface() || type.isSealed()) {
            throw invalid(
                    type,
                    type.isInterface() ? "is sealed" : "is no interface",
                    "Declare the tasks in an interface that is not sealed, and share it with the executing application.");
        }
        if (type.getTypeParameters().length > 0) {
            throw invalid(
                    type,
                    "has type parameters, so the types of its arguments are unknown",
                    "Import an interface that extends this one with concrete types.");
        }
        Set<Method> tasks = TaskDefinitionFactory.taskMethods(type);
        if (tasks.isEmpty()) {
            throw invalid(type, "has no task", "Move @HaTask from the implementation to the methods of the interface.");
        }
        for (Method method : type.getMethods()) {
            if (Modifier.isAbstract(method.getModifiers())
                    && !ReflectionUtils.isObjectMethod(method)
                    && !tasks.contains(ClassUtils.getMostSpecificMethod(method, type))) {
                throw invalid(
                        type,
                        "has the method " + method.getName() + ", which is no task, so a client cannot call it",
                        "Add @HaTask to the method, make it a default method, or move it to another interface.");
            }
        }
    }

    private static InvalidTaskException invalid(Class<?> type, String problem, String remedy) {
        return new InvalidTaskException("The type " + type.getName() + " in @ImportHaTasks " + problem + ".", remedy);
    }

    private static void register(BeanDefinitionRegistry registry, Class<?> type) {
        String name = IMPORT_PREFIX + type.getName();
        // After ahead-of-time processing, the generated code has already registered the bean.
        if (!registry.containsBeanDefinition(name)) {
            RootBeanDefinition definition = new RootBeanDefinition(ImportStub.class);
            definition.setUniqueFactoryMethodName("create");
            definition.getConstructorArgumentValues().addIndexedArgumentValue(0, type);
            definition.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR);
            definition.setTargetType(type);
            definition.setLazyInit(false);
            registry.registerBeanDefinition(name, definition);
        }
    }
}
