package org.hatask.internal.autoconfigure.aot;

import java.lang.reflect.Method;
import org.hatask.internal.definition.KotlinFunctions;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.intercept.ImportStub;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.util.ClassUtils;

/**
 * Registers the reflection hints that a GraalVM native image needs for task methods, which are invoked by reflection,
 * and for their parameter and result types, which are serialized. An imported interface also needs hints for its
 * proxies. Spring uses this class only during ahead-of-time processing.
 */
final class TaskHints implements BeanRegistrationAotProcessor {

    private final BindingReflectionHintsRegistrar bindingHints = new BindingReflectionHintsRegistrar();

    @Override
    public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
        Class<?> type = ClassUtils.getUserClass(bean.getBeanClass());
        if (!TaskDefinitionFactory.hasTasks(type)) {
            return null;
        }
        return (generation, _) -> {
            register(type, generation.getRuntimeHints().reflection());
            if (bean.getBeanName().startsWith(TaskDefinition.IMPORT_PREFIX)) {
                registerImport(type, generation.getRuntimeHints());
            }
        };
    }

    private static void registerImport(Class<?> type, RuntimeHints hints) {
        Class<?>[] interfaces = ImportStub.interfacesOf(type);
        hints.proxies().registerJdkProxy(interfaces);
        hints.proxies().registerJdkProxy(AopProxyUtils.completeJdkProxyInterfaces(interfaces));
        // Default methods are called by reflection, too.
        hints.reflection().registerType(type, MemberCategory.INVOKE_PUBLIC_METHODS);
    }

    private void register(Class<?> type, ReflectionHints hints) {
        for (Method task : TaskDefinitionFactory.taskMethods(type)) {
            hints.registerMethod(task, ExecutableMode.INVOKE);
            bindingHints.registerReflectionHints(hints, task.getGenericParameterTypes());
            bindingHints.registerReflectionHints(hints, KotlinFunctions.returnType(task));
        }
    }
}
