package org.hatask.internal.autoconfigure.store;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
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
    private static final String DATABASE_URL = "spring.datasource.url";

    void beforeDevelopmentServer() {
        if (applies()) {
            ensemble()
                    .or(this::otherStore)
                    .ifPresent(setting -> refuse(setting, "start its own development ZooKeeper"));
        }
    }

    /** Spring Boot falls back to an embedded database if H2 is present and the URL is missing. */
    void beforeCoordinationIn(DatabaseAddress database) {
        if (database.isEmbedded() && applies()) {
            ensemble()
                    .or(() -> inactive(DATABASE_URL, url -> !url.isEmpty() && !isEmbedded(url))
                            .findFirst())
                    .ifPresent(setting -> refuse(setting, "use its own embedded database " + database.text()));
        }
    }

    private Optional<ProfileSetting> ensemble() {
        return inactive(CONNECT_STRING, servers -> !servers.isEmpty()).findFirst();
    }

    /** Leaves out a profile that elects in an embedded database, because that profile is for one machine, too. */
    private Optional<ProfileSetting> otherStore() {
        List<String> embedded = inactive(DATABASE_URL, ForgottenProfileCheck::isEmbedded)
                .map(ProfileSetting::profile)
                .toList();
        return inactive("ha.coordination.type", type -> !type.isEmpty() && !type.equalsIgnoreCase("zookeeper"))
                .filter(setting -> !embedded.contains(setting.profile()))
                .findFirst();
    }

    private static boolean isEmbedded(String url) {
        return DatabaseAddress.of(url).isEmbedded();
    }

    private Stream<ProfileSetting> inactive(String property, Predicate<String> accepts) {
        return files().findInInactiveProfiles(property, accepts).stream();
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
