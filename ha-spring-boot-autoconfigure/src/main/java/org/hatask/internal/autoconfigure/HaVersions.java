package org.hatask.internal.autoconfigure;

import java.util.Arrays;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.HaException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/**
 * Fails the startup with a clear message if the versions of Spring Boot, Spring Cloud and the HA Task starter are
 * incompatible. Otherwise the first missing class would cause an obscure error.
 */
final class HaVersions implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    /** The compatible combinations. The Spring Cloud releases come from Spring Cloud's compatibility table. */
    private enum SupportedVersion {
        BOOT_3_5(
                "3.5",
                "ha-spring-boot-starter",
                "org.hatask.internal.boot3.HaBoot3AutoConfiguration",
                "4.3",
                "2025.0.3"),
        BOOT_4_0(
                "4.0",
                "ha-spring-boot4-starter",
                "org.hatask.internal.boot4.HaBoot4AutoConfiguration",
                "5.0",
                "2025.1.5"),
        BOOT_4_1(
                "4.1",
                "ha-spring-boot4-starter",
                "org.hatask.internal.boot4.HaBoot4AutoConfiguration",
                "5.0",
                "2025.1.5"),
        BOOT_4_2(
                "4.2",
                "ha-spring-boot4-starter",
                "org.hatask.internal.boot4.HaBoot4AutoConfiguration",
                "5.1",
                "2026.0.0");

        private final String boot;
        private final String starter;
        /** A class that only the matching starter brings. */
        private final String adapterClass;

        private final String cloudCommons;
        private final String cloud;

        SupportedVersion(String boot, String starter, String adapterClass, String cloudCommons, String cloud) {
            this.boot = boot;
            this.starter = starter;
            this.adapterClass = adapterClass;
            this.cloudCommons = cloudCommons;
            this.cloud = cloud;
        }
    }

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        boolean verify =
                event.getEnvironment().getProperty("spring.cloud.compatibility-verifier.enabled", Boolean.class, true);
        ClassLoader classLoader = HaVersions.class.getClassLoader();
        check(
                SpringBootVersion.getVersion(),
                adapterClass -> ClassUtils.isPresent(adapterClass, classLoader),
                verify ? versionOf("org.springframework.cloud.client.ServiceInstance") : null);
    }

    /** Runs before all other listeners of the environment. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    /** Returns the version in the manifest of the jar with this class; null without the class, or in a merged jar. */
    private static @Nullable String versionOf(String className) {
        ClassLoader classLoader = HaVersions.class.getClassLoader();
        return ClassUtils.isPresent(className, classLoader)
                ? ClassUtils.resolveClassName(className, classLoader)
                        .getPackage()
                        .getImplementationVersion()
                : null;
    }

    /**
     * Checks that the versions are compatible.
     *
     * @param isPresent tests whether a class is on the class path
     * @param cloudCommons the version of Spring Cloud Commons; null to skip its check
     * @throws IncompatibleVersionException if a version is incompatible
     */
    static void check(String boot, Predicate<String> isPresent, @Nullable String cloudCommons) {
        SupportedVersion supported = Arrays.stream(SupportedVersion.values())
                .filter(version -> boot.startsWith(version.boot + "."))
                .findFirst()
                .orElse(null);
        if (supported == null) {
            throw new IncompatibleVersionException(
                    "HA Task does not support Spring Boot " + boot + ".",
                    "Use one of these: "
                            + Arrays.stream(SupportedVersion.values())
                                    .map(version -> version.boot + " (with " + version.starter + ")")
                                    .collect(Collectors.joining(", "))
                            + ".");
        }
        if (!isPresent.test(supported.adapterClass)) {
            throw new IncompatibleVersionException(
                    "This HA Task starter does not support Spring Boot " + boot + ".",
                    "Replace it with org.hatask:" + supported.starter + ".");
        }
        if (cloudCommons != null && !cloudCommons.startsWith(supported.cloudCommons + ".")) {
            throw new IncompatibleVersionException(
                    "Spring Cloud Commons " + cloudCommons + " is not compatible with Spring Boot " + boot + ".",
                    "Import org.springframework.cloud:spring-cloud-dependencies:" + supported.cloud
                            + " in your dependency management, or a later release for Spring Boot " + supported.boot
                            + ".");
        }
    }

    /** Thrown at startup for incompatible versions. */
    static final class IncompatibleVersionException extends HaException {

        IncompatibleVersionException(String problem, String remedy) {
            super(problem, remedy, null);
        }
    }
}
