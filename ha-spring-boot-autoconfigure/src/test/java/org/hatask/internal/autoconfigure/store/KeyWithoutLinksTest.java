package org.hatask.internal.autoconfigure.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

/** Tests which nodes on several machines may start without {@code ha.security.key}. */
class KeyWithoutLinksTest {

    private static ClusterKeys find(boolean linksEnabled, boolean listens) {
        HaProperties properties = new Binder(new MapConfigurationPropertySource(
                        Map.of("ha.coordination.type", "jdbc", "ha.link.enabled", linksEnabled)))
                .bindOrCreate("ha", HaProperties.class);
        return ClusterKeyLookup.find(
                properties,
                DatabaseAddress.of("jdbc:postgresql://192.0.2.1/shop")
                        .endpoint(false, CoordinationEndpoint.DEFAULT_DIRECTORY),
                listens);
    }

    @Test
    void withADatabaseOnlyANodeThatAcceptsLinksNeedsAKey() {
        assertThat(find(false, true)).isSameAs(ClusterKeys.NONE);
        assertThat(find(true, false)).isSameAs(ClusterKeys.NONE);
        assertThatThrownBy(() -> find(true, true))
                .isInstanceOfSatisfying(
                        MissingSecretException.class,
                        failure -> assertThat(failure.remedy())
                                .contains("ha.security.key", "Or set ha.link.enabled=false"));
    }

    @Test
    void withAnExternalZooKeeperANodeWithoutLinksNeedsOnlyTheCredentials() {
        assertThat(findWithoutLinks(Map.of("connect-string", "192.0.2.1:2181", "auth", "desk:secret")))
                .isSameAs(ClusterKeys.NONE);
        assertThatThrownBy(() -> findWithoutLinks(Map.of("connect-string", "192.0.2.1:2181")))
                .isInstanceOfSatisfying(
                        MissingSecretException.class,
                        failure -> assertThat(failure.remedy())
                                .contains("ha.zookeeper.auth")
                                .doesNotContain("ha.security.key"));
    }

    private static ClusterKeys findWithoutLinks(Map<String, String> zookeeper) {
        MapConfigurationPropertySource source = new MapConfigurationPropertySource(Map.of("ha.link.enabled", false));
        zookeeper.forEach((name, value) -> source.put("ha.zookeeper." + name, value));
        HaProperties properties = new Binder(source).bindOrCreate("ha", HaProperties.class);
        return ClusterKeyLookup.find(properties, CoordinationServer.endpoint(properties), true);
    }
}
