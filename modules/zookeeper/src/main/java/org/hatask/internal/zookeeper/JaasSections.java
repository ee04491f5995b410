package org.hatask.internal.zookeeper;

import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * Adds login sections to the JVM-wide JAAS configuration, from which embedded ZooKeeper servers read the credentials
 * for logging in to each other (see {@link ServerLogin}). A JVM has only one such configuration, and the application
 * may use it too. Lookups of all other sections are delegated to the application's configuration. Thread-safe.
 */
final class JaasSections extends Configuration {

    private static final Map<String, AppConfigurationEntry> SECTIONS = new ConcurrentHashMap<>();

    /** The configuration that was installed before this one, or null if there was none. */
    private final @Nullable Configuration applicationConfiguration;

    private JaasSections(@Nullable Configuration applicationConfiguration) {
        this.applicationConfiguration = applicationConfiguration;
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
        AppConfigurationEntry ownEntry = SECTIONS.get(name);
        if (ownEntry != null) {
            return new AppConfigurationEntry[] {ownEntry};
        }
        Configuration delegate = applicationConfiguration != null ? applicationConfiguration : loadJaasFile();
        return delegate == null ? null : delegate.getAppConfigurationEntry(name);
    }

    /**
     * Loads the JAAS file, which the application may have configured after this class was installed. Returns null if there is none.
     */
    private static @Nullable Configuration loadJaasFile() {
        try {
            return Configuration.getInstance("JavaLoginConfig", null);
        } catch (NoSuchAlgorithmException | SecurityException e) {
            return null;
        }
    }

    @Override
    public void refresh() {
        if (applicationConfiguration != null) {
            applicationConfiguration.refresh();
        }
    }
}
