package org.hatask.internal.zookeeper;

import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * Adds login sections to the JVM-wide JAAS configuration, from which ZooKeeper reads its credentials. Lookups of all other sections
 * are delegated to the application's configuration. Thread-safe.
 */
final class JaasSections extends Configuration {

    private static final Map<String, AppConfigurationEntry> SECTIONS = new ConcurrentHashMap<>();

    /** The configuration that was installed before this one, or null if there was none. */
    private final @Nullable Configuration application;

    private JaasSections(@Nullable Configuration application) {
        this.application = application;
    }

    static synchronized void add(String name, AppConfigurationEntry entry) {
        SECTIONS.put(name, entry);
        Configuration current = current();
        if (!(current instanceof JaasSections)) {
            Configuration.setConfiguration(new JaasSections(current));
        }
    }

    private static @Nullable Configuration current() {
        try {
            return Configuration.getConfiguration();
        } catch (SecurityException e) {
            return null; // No JAAS file is configured, as in most applications.
        }
    }

    @Override
    public AppConfigurationEntry @Nullable [] getAppConfigurationEntry(String name) {
        AppConfigurationEntry own = SECTIONS.get(name);
        if (own != null) {
            return new AppConfigurationEntry[] {own};
        }
        Configuration other = application != null ? application : file();
        return other == null ? null : other.getAppConfigurationEntry(name);
    }

    /**
     * Loads the JAAS file, which the application may have configured after this class was installed. Returns null if there is none.
     */
    private static @Nullable Configuration file() {
        try {
            return Configuration.getInstance("JavaLoginConfig", null);
        } catch (NoSuchAlgorithmException | SecurityException e) {
            return null;
        }
    }

    @Override
    public void refresh() {
        if (application != null) {
            application.refresh();
        }
    }
}
