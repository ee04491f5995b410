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
 * Ends the start of an application whose Spring Boot, starter of HA Task and Spring Cloud do not fit together, before the first
 * class that is missing does so with a long trace.
 */
final class HaVersions implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    /** What goes together. The releases of Spring Cloud are those that its own page names for each Spring Boot. */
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
        private final String adapterClass;
        private final String cloudCommons;
        private final String cloud;

        SupportedVersion(String boot, String starter, String brings, String cloudCommons, String cloud) {
            this.boot = boot;
            this.starter = starter;
            this.adapterClass = brings;
            this.cloudCommons = cloudCommons;
            this.cloud = cloud;
        }
    }

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        boolean verify =
                event.getEnvironment().getProperty("spring.cloud.compatibility-verifier.enabled", Boolean.class, true);
        ClassLoader classes = HaVersions.class.getClassLoader();
        check(
                SpringBootVersion.getVersion(),
                brings -> ClassUtils.isPresent(brings, classes),
                verify ? versionOf("org.springframework.cloud.client.ServiceInstance") : null);
    }

    /** Before all others that want something of the environment. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    /** Returns the version in the manifest of the jar with this class; null without the class, or in a merged jar. */
    static @Nullable String versionOf(String known) {
        ClassLoader classes = HaVersions.class.getClassLoader();
        return ClassUtils.isPresent(known, classes)
                ? ClassUtils.resolveClassName(known, classes).getPackage().getImplementationVersion()
                : null;
    }

    /**
     * @param isPresent whether a class is on the class path
     * @param cloudCommons version of Spring Cloud Commons; null when it is unknown or not to be checked
     * @throws IncompatibleVersionException when something does not fit
     */
    static void check(String boot, Predicate<String> isPresent, @Nullable String cloudCommons) {
        SupportedVersion fit = Arrays.stream(SupportedVersion.values())
                .filter(known -> boot.startsWith(known.boot + "."))
                .findFirst()
                .orElse(null);
        if (fit == null) {
            throw new IncompatibleVersionException(
                    "HA Task does not know Spring Boot " + boot + ".",
                    "Use one of these: "
                            + Arrays.stream(SupportedVersion.values())
                                    .map(known -> known.boot + " (with " + known.starter + ")")
                                    .collect(Collectors.joining(", "))
                            + ".");
        }
        if (!isPresent.test(fit.adapterClass)) {
            throw new IncompatibleVersionException(
                    "This starter of HA Task is for another Spring Boot than " + boot + ".",
                    "Replace it by org.hatask:" + fit.starter + ".");
        }
        if (cloudCommons != null && !cloudCommons.startsWith(fit.cloudCommons + ".")) {
            throw new IncompatibleVersionException(
                    "Spring Cloud Commons " + cloudCommons + " does not fit Spring Boot " + boot + ".",
                    "Import org.springframework.cloud:spring-cloud-dependencies:" + fit.cloud
                            + " in your dependency management, or a later release for Spring Boot " + fit.boot + ".");
        }
    }

    /** Versions that do not fit together. */
    static final class IncompatibleVersionException extends HaException {

        IncompatibleVersionException(String problem, String cure) {
            super(problem, cure, null);
        }
    }
}
