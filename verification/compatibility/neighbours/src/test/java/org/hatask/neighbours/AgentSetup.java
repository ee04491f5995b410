package org.hatask.neighbours;

import org.hatask.neighbours.Neighbour.Project;

/** An application for {@link AgentsTest}. Its dependencies include the jars of the agents. */
enum AgentSetup {
    BOOT_4_WITH_API(on("4.2.1").add(AgentSetup.API).add("io.sentry:sentry-spring-boot-4-starter:8.64.0"), false),
    BOOT_3_WITH_API(on("3.5.16").add(AgentSetup.API), true),
    BOOT_4_WITHOUT_API(on("4.2.1"), true),
    BOOT_3_WITHOUT_API(on("3.5.16"), false);

    private static final String API = "io.opentelemetry:opentelemetry-api";

    final Project project;
    final boolean virtualThreads;

    AgentSetup(Project project, boolean virtualThreads) {
        this.project = project;
        this.virtualThreads = virtualThreads;
    }

    private static Project on(String bootVersion) {
        return new Project(bootVersion)
                .web()
                .boot("jdbc")
                .add("org.postgresql:postgresql")
                .add("io.micrometer:context-propagation")
                .add("com.alibaba:transmittable-thread-local:2.14.5")
                .add("io.opentelemetry.javaagent:opentelemetry-javaagent:2.34.0");
    }

    boolean hasApi() {
        return project.dependencies.contains(API);
    }
}
