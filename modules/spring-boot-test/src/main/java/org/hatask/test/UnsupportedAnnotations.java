package org.hatask.test;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** What Spring does for a test with its one context. With several nodes nobody does it, which is said rather than left to be found out. */
final class UnsupportedAnnotations {

    private static final String BEAN = "take the bean from a node: cluster.node(\"n1\").bean(…)";
    private static final String MOCK =
            "replace it at the class, by @MockitoBean(types = …) or a @TestConfiguration, and " + BEAN;

    /** By name, as an application need not have them all; what is composed of one counts, too. */
    private static final Map<String, String> REMEDIES = Map.of(
            "org.springframework.beans.factory.annotation.Autowired", BEAN,
            "jakarta.inject.Inject", BEAN,
            "jakarta.annotation.Resource", BEAN,
            "org.springframework.beans.factory.annotation.Value",
                    "ask a node: cluster.node(\"n1\").context().getEnvironment()",
            "org.springframework.test.context.jdbc.Sql", "run the script with the DataSource of a node",
            "org.springframework.transaction.annotation.Transactional",
                    "remove it, as other nodes see only what is committed",
            "org.springframework.security.test.context.support.WithSecurityContext",
                    "set the user in the work that is given to call(…); the task itself has none");

    private static final Map<String, String> FIELD_REMEDIES = Map.of(
            "org.springframework.test.context.bean.override.BeanOverride",
            MOCK,
            "org.springframework.boot.test.mock.mockito.MockBean",
            MOCK,
            "org.springframework.boot.test.mock.mockito.SpyBean",
            MOCK);

    private UnsupportedAnnotations() {}

    static void reject(Class<?> test, Method method) {
        if (usesSpringExtension(test)) {
            return;
        }
        reject(test, REMEDIES);
        reject(method, REMEDIES);
        ReflectionUtils.doWithFields(test, field -> {
            reject(field, REMEDIES);
            reject(field, FIELD_REMEDIES);
        });
    }

    private static boolean usesSpringExtension(Class<?> test) {
        return MergedAnnotations.search(SearchStrategy.TYPE_HIERARCHY)
                .withEnclosingClasses(ClassUtils::isInnerClass)
                .from(test)
                .stream(ExtendWith.class)
                .anyMatch(with -> List.of(with.getClassArray("value")).contains(SpringExtension.class));
    }

    private static void reject(AnnotatedElement element, Map<String, String> instead) {
        for (var annotation : MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY)) {
            String advice = instead.get(annotation.getType().getName());
            if (advice != null) {
                throw new ExtensionConfigurationException(
                        "@" + annotation.getRoot().getType().getSimpleName() + " at " + element
                                + " does not work, as a @HaClusterTest is on none of its nodes. Instead, " + advice);
            }
        }
    }
}
