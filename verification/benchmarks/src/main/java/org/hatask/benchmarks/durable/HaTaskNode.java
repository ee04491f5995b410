package org.hatask.benchmarks.durable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;

/** Runs an HA Task node in this process, with coordination and tasks in the database. */
final class HaTaskNode implements AutoCloseable {

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    private final ConfigurableApplicationContext context;

    /** Starts a node with these beans and additional properties. The caller owns the data source. */
    HaTaskNode(
            DataSource dataSource,
            int threads,
            List<Class<?>> beans,
            List<String> settings,
            Map<String, Class<?>> namedBeans) {
        List<String> properties = new ArrayList<>(List.of(
                "spring.application.name=benchmark",
                "spring.main.banner-mode=off",
                "server.port=0",
                "server.address=127.0.0.1",
                "ha.node.id=benchmark",
                "ha.coordination.type=jdbc",
                "ha.jdbc.initialize-schema=always",
                "ha.durable.slots=" + threads,
                "ha.executor.threads=" + threads));
        properties.addAll(settings);
        context = new SpringApplicationBuilder(Application.class)
                .sources(beans.toArray(Class<?>[]::new))
                .web(WebApplicationType.SERVLET)
                .properties(properties.toArray(String[]::new))
                .initializers(starting -> ((GenericApplicationContext) starting)
                        .registerBean(
                                "dataSource",
                                DataSource.class,
                                () -> dataSource,
                                definition -> definition.setDestroyMethodName("")))
                .initializers(starting -> namedBeans.forEach(((GenericApplicationContext) starting)::registerBean))
                .run();
    }

    <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    <T> T bean(String name, Class<T> type) {
        return context.getBean(name, type);
    }

    @Override
    public void close() {
        context.close();
    }
}
