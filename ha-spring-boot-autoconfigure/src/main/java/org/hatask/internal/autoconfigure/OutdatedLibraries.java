package org.hatask.internal.autoconfigure;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.context.ApplicationListener;

/**
 * Logs one warning if the application's build chose a ZooKeeper, Netty or Jackson that lacks security fixes. The
 * starter cannot set these versions, because the dependency management of the application overrides them.
 */
final class OutdatedLibraries implements ApplicationListener<ApplicationPreparedEvent> {

    static final String ZOOKEEPER = "org.apache.zookeeper.Watcher";
    static final String NETTY = "io.netty.handler.ssl.SslContext";
    static final String JACKSON = "com.fasterxml.jackson.databind.ObjectMapper";

    private static final Pattern VERSION = Pattern.compile("(\\d{1,6})\\.(\\d{1,6})\\.(\\d{1,6})");
    private static final AtomicBoolean CHECKED = new AtomicBoolean();

    @Override
    public void onApplicationEvent(ApplicationPreparedEvent event) {
        if (CHECKED.compareAndSet(false, true)) {
            warning(SpringBootVersion.getVersion(), HaVersions::versionOf)
                    .ifPresent(LoggerFactory.getLogger(OutdatedLibraries.class)::warn);
        }
    }

    /**
     * Returns the warning, or empty if all libraries are up to date.
     *
     * @param versionOf returns the version of the jar that contains a class, or null if the version is unknown
     */
    static Optional<String> warning(String boot, Function<String, @Nullable String> versionOf) {
        List<String> outdated = new ArrayList<>();
        String zooKeeper = versionOf.apply(ZOOKEEPER);
        if (isBefore(zooKeeper, "3.9.6")) {
            outdated.add("ZooKeeper " + zooKeeper + " (import org.hatask:ha-bom before other BOMs, for 3.9.6)");
        }
        String netty = versionOf.apply(NETTY);
        // Netty 4.1 and 4.2 are both maintained, and each has its own fixed release.
        String fixedNetty = isBefore(netty, "4.2.0") ? "4.1.141.Final" : "4.2.22.Final";
        if (isBefore(netty, fixedNetty)) {
            outdated.add("Netty " + netty + " (set netty.version to " + fixedNetty + ")");
        }
        String jackson = versionOf.apply(JACKSON);
        if (isBefore(jackson, "2.21.10")) {
            String property = boot.startsWith("3.") ? "jackson-bom.version" : "jackson-2-bom.version";
            outdated.add("Jackson " + jackson + " (set " + property + " to 2.21.10)");
        }
        return outdated.isEmpty()
                ? Optional.empty()
                : Optional.of("HA Task runs with libraries that lack security fixes. Update them in your build: "
                        + String.join(", ", outdated)
                        + ". Without Spring Boot's parent POM, see docs/dependencies.md.");
    }

    private static boolean isBefore(@Nullable String version, String other) {
        return Arrays.compare(numbers(String.valueOf(version)), numbers(other)) < 0;
    }

    /** An unknown version counts as the newest one. */
    private static int[] numbers(String version) {
        Matcher found = VERSION.matcher(version);
        return found.lookingAt()
                ? new int[] {
                    Integer.parseInt(found.group(1)), Integer.parseInt(found.group(2)), Integer.parseInt(found.group(3))
                }
                : new int[] {Integer.MAX_VALUE};
    }
}
