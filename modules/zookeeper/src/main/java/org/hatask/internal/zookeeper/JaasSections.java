package org.hatask.internal.zookeeper;

import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * Sections beside those of the application in Java's one configuration of logins (JAAS), which is where ZooKeeper looks. Whatever is
 * not ours is answered as before.
 */
final class JaasSections extends Configuration {

    private static final Map<String, AppConfigurationEntry> SECTIONS = new ConcurrentHashMap<>();

    /** What the application has set, or null where it has left it to Java. */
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
            return null; // There is no file, as in most applications.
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

    /** An application may name its file only after we were here. */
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
