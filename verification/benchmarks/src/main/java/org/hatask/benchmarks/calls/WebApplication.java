package org.hatask.benchmarks.calls;

import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/** Starts a web application without the auto-configuration of a data source. */
public final class WebApplication {

    private WebApplication() {}

    static ConfigurableApplicationContext start(
            Class<?> configuration, ProcessPosition position, List<String> properties) {
        return start(configuration, position.port(), properties);
    }

    /** @param port 0 selects a free port */
    public static ConfigurableApplicationContext start(Class<?> configuration, int port, List<String> properties) {
        return new SpringApplicationBuilder(configuration)
                .web(WebApplicationType.SERVLET)
                .properties(Stream.concat(
                                Stream.of(
                                        "spring.application.name=benchmark",
                                        "spring.main.banner-mode=off",
                                        "spring.jmx.enabled=false",
                                        "spring.autoconfigure.exclude=" + DataSourceAutoConfiguration.class.getName(),
                                        "server.port=" + port,
                                        "server.address=127.0.0.1"),
                                properties.stream())
                        .toArray(String[]::new))
                .run();
    }
}
