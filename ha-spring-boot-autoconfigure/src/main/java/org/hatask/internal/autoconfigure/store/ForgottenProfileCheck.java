package org.hatask.internal.autoconfigure.store;

import java.util.Optional;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.profile.ApplicationFiles;
import org.hatask.internal.profile.ApplicationFiles.ProfileSetting;
import org.hatask.internal.proxy.TestSupport;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/** Keeps a packaged application from electing its master on one machine, if an inactive profile has a store for several machines. */
record ForgottenProfileCheck(HaProperties properties, ApplicationContext context) {

    private static final String CONNECT_STRING = "ha.zookeeper.connect-string";

    void beforeDevelopmentServer() {
        if (applies()) {
            ensemble()
                    .or(() -> files().findInInactiveProfile(
                                    "ha.coordination.type",
                                    type -> !type.isEmpty() && !type.equalsIgnoreCase("zookeeper")))
                    .ifPresent(setting -> refuse(setting, "start its own development ZooKeeper"));
        }
    }

    /** Spring Boot falls back to an embedded database if H2 is present and the URL is missing. */
    void beforeCoordinationIn(DatabaseAddress database) {
        if (database.isEmbedded() && applies()) {
            ensemble()
                    .or(() -> files().findInInactiveProfile(
                                    "spring.datasource.url",
                                    url -> !url.isEmpty()
                                            && !DatabaseAddress.of(url).isEmbedded()))
                    .ifPresent(setting -> refuse(setting, "use its own embedded database " + database.text()));
        }
    }

    private Optional<ProfileSetting> ensemble() {
        return files().findInInactiveProfile(CONNECT_STRING, servers -> !servers.isEmpty());
    }

    private boolean applies() {
        return !properties.coordination().singleMachine()
                && !TestSupport.isSpringBootTest(context.getEnvironment())
                && files().isPackaged();
    }

    private ApplicationFiles files() {
        return new ApplicationFiles(
                ((ConfigurableApplicationContext) context).getBeanFactory(), context.getEnvironment());
    }

    /** Advises the command line, because the setting in a file of the jar would also end the checks in production. */
    private static void refuse(ProfileSetting setting, String fallback) {
        String profile = setting.profile();
        throw new ConfigurationException(
                setting.file() + " sets " + setting.property() + " for the profile '" + profile
                        + "', which is not active. Each machine would " + fallback + ", and elect its own master.",
                (profile.matches("[^!&|]+")
                                ? "Start the application with --spring.profiles.active=" + profile
                                : "Set --spring.profiles.active so that it matches '" + profile + "'")
                        + ". If all nodes run on this machine, add --ha.coordination.single-machine=true to the"
                        + " command line instead.");
    }
}
