package org.hatask.neighbours;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A popular library, with the dependencies and properties of an application that uses it. The properties switch off the library's
 * remote parts, or point them to the loopback interface. On an older Spring Boot, a library keeps a version that is made for it.
 */
enum Neighbour {
    NACOS_DISCOVERY_ON_BOOT_3(on("3.5.16").cloud("2025.0.3").web().actuator().nacos("discovery", "2025.0.0.0")),
    // Some starters of Spring Boot 4.0.11 and the load balancer of Spring Cloud 2025.1.6 do not resolve.
    NACOS_DISCOVERY(on("4.0.10").cloud("2025.1.5").web().actuator().nacos("discovery", "2025.1.0.0")),
    NACOS_CONFIG(on("4.0.10").cloud("2025.1.5").web().actuator().nacos("config", "2025.1.0.0")),
    AWS_PARAMETER_STORE(on("3.5.16")
            .cloud("2025.0.3")
            .web()
            .actuator()
            .aws("parameter-store", "3.4.2")
            .add("org.springframework.cloud:spring-cloud-context")
            .add("org.springframework.cloud:spring-cloud-commons")
            .set("spring.cloud.aws.parameterstore.reload.strategy=refresh")),
    /** Has no BOM of Spring Cloud, so it gets the starter's version on an older Spring Boot. The same holds for {@link #FUNCTION}. */
    AWS_S3(on("4.0.10").web().actuator().aws("s3", "4.1.1")),
    EUREKA(springCloud("starter-netflix-eureka-client").web().eureka()),
    /** The load balancer's starter is as deep in the tree as ours, so the exclusions of our starter apply to it. */
    EUREKA_THROUGH_A_LIBRARY(on("4.2.1")
            .cloud("2026.0.1")
            .actuator()
            .web()
            .eureka()
            .throughLibrary("org.springframework.cloud:spring-cloud-starter-netflix-eureka-client")),
    LOAD_BALANCER(springCloud("starter-loadbalancer").web()),
    CONFIG(springCloud("starter-config").web().set("spring.cloud.config.import-check.enabled=false")),
    OPEN_FEIGN(springCloud("starter-openfeign").web().add("io.github.openfeign:feign-hc5")),
    GATEWAY_WEBFLUX(
            springCloud("starter-gateway-server-webflux").boot("webclient").route("webflux")),
    GATEWAY_MVC(springCloud("starter-gateway-server-webmvc").web().route("webmvc")),
    STREAM(springCloud("stream").web()),
    FUNCTION(on("4.0.10").web().actuator().add("org.springframework.cloud:spring-cloud-function-context:5.0.7")),
    CIRCUIT_BREAKER(springCloud("starter-circuitbreaker-resilience4j").web()),
    VAULT(springCloud("starter-vault-config")
            .web()
            .set("spring.cloud.vault.uri=http://127.0.0.1:1", "spring.cloud.vault.token=none")),

    // These libraries decide by the class path. Their applications get Actuator only from the starter.
    DUBBO(on("3.5.16")
            .web()
            .add("org.apache.dubbo:dubbo-spring-boot-starter:3.3.7")
            .set("dubbo.application.qos-enable=false", "dubbo.registry.address=N/A")),
    SENTINEL(on("3.5.16")
            .cloud("2025.0.3")
            .web()
            .add("com.alibaba.cloud:spring-cloud-starter-alibaba-sentinel:2025.0.0.0")),
    /** Version 4.9.0 does not resolve, for lack of its modules for caches and transactions. */
    REDISSON(on("4.2.1")
            .web()
            .add("org.redisson:redisson-spring-boot-starter:4.8.0")
            .set("spring.redis.redisson.config={lazyInitialization: true,"
                    + " singleServerConfig: {address: 'redis://127.0.0.1:1', retryAttempts: 0}}")),
    DATA_REDIS(on("4.2.1").web().boot("data-redis").set("spring.data.redis.url=redis://127.0.0.1:1")),
    DATA_MONGODB(on("4.2.1")
            .web()
            .boot("data-mongodb")
            .set("spring.mongodb.uri=mongodb://127.0.0.1:1/test?serverSelectionTimeoutMS=1")),
    DATA_ELASTICSEARCH(
            on("3.5.16").web().boot("data-elasticsearch").set("spring.elasticsearch.uris=http://127.0.0.1:1")),
    SPRING_AI(on("4.2.1")
            .web()
            .add("org.springframework.ai:spring-ai-starter-model-ollama:2.0.3")
            .set("spring.ai.ollama.base-url=http://127.0.0.1:1")),
    SPRINGDOC(on("4.2.1").web().add("org.springdoc:springdoc-openapi-starter-webmvc-ui:3.4.0")),
    INTEGRATION(on("4.2.1").web().boot("integration")),
    KAFKA(on("4.2.1").web().boot("kafka").set("spring.kafka.bootstrap-servers=127.0.0.1:1"));

    final Project project;

    Neighbour(Project project) {
        this.project = project;
    }

    private static Project on(String bootVersion) {
        return new Project(bootVersion);
    }

    private static Project springCloud(String module) {
        return on("4.2.1").cloud("2026.0.1").actuator().add("org.springframework.cloud:spring-cloud-" + module);
    }

    /** Collects what a user writes into the POM and the properties of an application. */
    static final class Project {

        final String bootVersion;
        final List<String> boms = new ArrayList<>();
        final List<String> dependencies = new ArrayList<>();

        /** The dependencies of a company's own library, on which the application depends. */
        final List<String> dependenciesOfLibrary = new ArrayList<>();

        final List<String> properties = new ArrayList<>();

        Project(String bootVersion) {
            this.bootVersion = bootVersion;
        }

        String starter() {
            return isBoot3() ? "ha-spring-boot-starter" : "ha-spring-boot4-starter";
        }

        boolean hasActuator() {
            return dependencies.contains("org.springframework.boot:spring-boot-starter-actuator");
        }

        private boolean isBoot3() {
            return bootVersion.startsWith("3.");
        }

        Project add(String dependency) {
            dependencies.add(dependency);
            return this;
        }

        private Project set(String... assignments) {
            Stream.of(assignments).forEach(assignment -> properties.add("--" + assignment));
            return this;
        }

        private Project cloud(String version) {
            boms.add("org.springframework.cloud:spring-cloud-dependencies:" + version);
            return this;
        }

        Project boot(String starter) {
            return add("org.springframework.boot:spring-boot-starter-" + starter);
        }

        Project web() {
            return isBoot3() ? boot("web") : boot("webmvc").boot("restclient");
        }

        private Project actuator() {
            return boot("actuator");
        }

        private Project throughLibrary(String dependency) {
            dependenciesOfLibrary.add(dependency);
            return this;
        }

        private Project eureka() {
            return set("eureka.client.register-with-eureka=false", "eureka.client.fetch-registry=${registry:false}");
        }

        private Project nacos(String part, String version) {
            return add("com.alibaba.cloud:spring-cloud-starter-alibaba-nacos-" + part + ":" + version)
                    .set(
                            "spring.cloud.nacos.server-addr=127.0.0.1:1",
                            "spring.cloud.nacos.discovery.register-enabled=false",
                            "spring.cloud.nacos.config.import-check.enabled=false");
        }

        private Project aws(String service, String version) {
            return add("io.awspring.cloud:spring-cloud-aws-starter-" + service + ":" + version)
                    .set(
                            "spring.cloud.aws.endpoint=http://127.0.0.1:1",
                            "spring.cloud.aws.region.static=eu-west-1",
                            "spring.cloud.aws.credentials.access-key=none",
                            "spring.cloud.aws.credentials.secret-key=none");
        }

        /** Adds a route from {@code /routed} to the address in the property {@code route}. */
        private Project route(String gateway) {
            String route = "spring.cloud.gateway.server." + gateway + ".routes[0].";
            return set(route + "id=stub", route + "uri=${route:${stub}}", route + "predicates[0]=Path=/routed");
        }
    }
}
