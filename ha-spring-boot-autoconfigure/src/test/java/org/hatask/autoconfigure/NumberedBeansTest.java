package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.HaTask;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.node.Engine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.BeanDefinitionReaderUtils;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The name of a task does not depend on the order in which unnamed beans are registered. */
class NumberedBeansTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(HaAutoConfiguration.class, HaCoordinationAutoConfiguration.class))
            .withPropertyValues("ha.standalone=true");

    static class Exporter {
        @HaTask
        public void export() {}
    }

    static class AsianExporter extends Exporter {
        @Override
        @HaTask(name = "exporter#1.export")
        public void export() {}
    }

    @HaTask(name = "archive")
    static class Archive {
        public void store() {}
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSecondUnnamedBeanFailsTheStart(boolean isLazy) {
        withUnnamedExporters(2, isLazy)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("a name of its own")
                        .hasStackTraceContaining("@HaTask(name = \"" + Exporter.class.getName() + "#1.export\")"));
    }

    @Test
    void aHigherNumberFailsTheStartToo() {
        runner.withBean("exporter#10", Exporter.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("a name of its own"));
    }

    @Test
    void oneUnnamedBeanAndOtherNamesAndDeclaredNamesAreAccepted() {
        withUnnamedExporters(1, false)
                .withBean("exporter1", Exporter.class)
                .withBean("exporter#1", AsianExporter.class)
                .withBean("archive#2", Archive.class)
                .withBean("plain#1", Object.class)
                .run(context -> assertThat(context.getBean(Engine.class).tasks().all())
                        .extracting(TaskDefinition::name)
                        .containsExactlyInAnyOrder(
                                Exporter.class.getName() + "#0.export",
                                "exporter1.export",
                                "exporter#1.export",
                                "archive.store"));
    }

    /** Generates the names as for XML. A {@code BeanRegistrar}, which Spring 6 lacks, gets the same names. */
    private ApplicationContextRunner withUnnamedExporters(int count, boolean isLazy) {
        return runner.withInitializer(context -> {
            for (int i = 0; i < count; i++) {
                RootBeanDefinition definition = new RootBeanDefinition(Exporter.class);
                definition.setLazyInit(isLazy);
                BeanDefinitionReaderUtils.registerWithGeneratedName(definition, (BeanDefinitionRegistry) context);
            }
        });
    }
}
