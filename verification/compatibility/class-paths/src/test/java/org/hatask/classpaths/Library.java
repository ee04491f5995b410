package org.hatask.classpaths;

import java.util.List;

/** An optional library that HA Task refers to. The POMs in {@code boot3} and {@code boot4} must declare its artifacts. */
enum Library {
    NONE,
    SECURITY_CORE,
    SECURITY,
    OAUTH2,
    TRANSACTIONS,
    JDBC_WITHOUT_POOL,
    JDBC,
    R2DBC,
    HIBERNATE,
    JPA,
    KOTLIN_REFLECTION,
    COROUTINES,
    TRACING,
    OPEN_TELEMETRY_API,
    VALIDATION,
    PAGE_HELPER,
    MESSAGING;

    List<String> artifactIds(Generation generation) {
        boolean boot3 = generation == Generation.BOOT3;
        String oauth2 = boot3 ? "spring-boot-starter-oauth2-" : "spring-boot-starter-security-oauth2-";
        return switch (this) {
            case NONE -> List.of();
            case SECURITY_CORE -> List.of("spring-security-core");
            case SECURITY -> List.of("spring-boot-starter-security");
            case OAUTH2 -> List.of(oauth2 + "client", oauth2 + "resource-server");
            case TRANSACTIONS -> List.of("spring-tx");
            case JDBC_WITHOUT_POOL -> List.of("spring-jdbc", "h2");
            case JDBC -> List.of("spring-boot-starter-jdbc", "h2");
            case R2DBC -> List.of("spring-boot-starter-data-r2dbc", "r2dbc-h2");
            case HIBERNATE -> List.of("hibernate-core");
            case JPA -> List.of("spring-boot-starter-data-jpa", "h2");
            case KOTLIN_REFLECTION -> List.of("kotlin-reflect");
            case COROUTINES -> List.of("kotlinx-coroutines-reactor");
            case TRACING ->
                boot3
                        ? List.of("micrometer-tracing-bridge-otel")
                        : List.of("micrometer-tracing-bridge-otel", "spring-boot-micrometer-tracing-opentelemetry");
            case OPEN_TELEMETRY_API -> List.of("opentelemetry-api");
            case VALIDATION -> List.of("spring-boot-starter-validation");
            case PAGE_HELPER -> List.of("pagehelper");
            case MESSAGING -> List.of("spring-boot-starter-artemis");
        };
    }

    boolean hasUsers() {
        return this == SECURITY_CORE || this == SECURITY || this == OAUTH2;
    }

    boolean hasTaskStore() {
        return this == JDBC_WITHOUT_POOL || this == JDBC || this == JPA;
    }
}
