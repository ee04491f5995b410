package org.hatask.internal.autoconfigure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;
import org.springframework.util.ClassUtils;

/** Evaluates one bean condition again, and records the properties that the condition reads. */
final class ConditionProbe implements ConditionContext {

    private final ConfigurableListableBeanFactory beans;
    private final Set<String> propertiesRead = new TreeSet<>();
    /** Each probe has its own environment, because some conditions cache their results per environment. */
    private final ConfigurableEnvironment recording = new AbstractEnvironment() {};

    ConditionProbe(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        recording.getPropertySources().addFirst(new PropertySource<Object>("ha-recorder") {
            @Override
            public @Nullable Object getProperty(String name) {
                propertiesRead.add(name);
                return null;
            }
        });
        environmentOf(beans).getPropertySources().stream()
                .filter(source -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source))
                .forEach(recording.getPropertySources()::addLast);
        ConfigurationPropertySources.attach(recording);
    }

    static ConfigurableEnvironment environmentOf(ConfigurableListableBeanFactory beans) {
        return beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, ConfigurableEnvironment.class);
    }

    /**
     * Evaluates the condition.
     *
     * @param source the annotated element, as {@code class} or {@code class#method}
     * @param condition the name of a subclass of {@link SpringBootCondition}
     */
    boolean matches(String source, String condition) {
        SpringBootCondition instance = BeanUtils.instantiateClass(
                ClassUtils.resolveClassName(condition, getClassLoader()), SpringBootCondition.class);
        return instance.getMatchOutcome(this, metadata(source)).isMatch();
    }

    Set<String> propertiesRead() {
        return propertiesRead;
    }

    /** Reads the class file, because a class whose conditions do not match may be impossible to load. */
    private AnnotatedTypeMetadata metadata(String source) {
        String[] classAndMethod = source.split("#");
        try {
            AnnotationMetadata type = new SimpleMetadataReaderFactory(getClassLoader())
                    .getMetadataReader(classAndMethod[0])
                    .getAnnotationMetadata();
            return classAndMethod.length == 1
                    ? type
                    : type.getDeclaredMethods().stream()
                            .filter(method -> method.getMethodName().equals(classAndMethod[1]))
                            .findFirst()
                            .orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot read the conditions of " + source, e);
        }
    }

    @Override
    public BeanDefinitionRegistry getRegistry() {
        return (BeanDefinitionRegistry) beans;
    }

    @Override
    public ConfigurableListableBeanFactory getBeanFactory() {
        return beans;
    }

    @Override
    public Environment getEnvironment() {
        return recording;
    }

    @Override
    public ResourceLoader getResourceLoader() {
        return new DefaultResourceLoader(getClassLoader());
    }

    @Override
    public @Nullable ClassLoader getClassLoader() {
        return beans.getBeanClassLoader();
    }
}
