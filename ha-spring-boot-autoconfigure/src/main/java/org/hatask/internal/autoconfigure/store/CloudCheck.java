package org.hatask.internal.autoconfigure.store;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.proxy.TestSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;

/**
 * Keeps the defaults for development off cloud platforms. These defaults assume that all nodes share one machine, but on
 * a platform each instance has its own loopback address and its own files.
 */
final class CloudCheck {

    /** Null if the defaults for development may be used. */
    private final @Nullable CloudPlatform platform;

    CloudCheck(HaProperties properties, Environment environment) {
        CloudPlatform active = CloudPlatform.getActive(environment);
        boolean allowed = active == null
                || active == CloudPlatform.NONE
                || properties.standalone()
                || properties.coordination().singleMachine()
                || isBuildMachine(active, environment);
        this.platform = allowed ? null : active;
    }

    /**
     * Returns whether a Spring Boot test runs on the platform, as in a CI job on Kubernetes. A test that selects the platform through
     * its own properties is treated like a deployment.
     */
    private static boolean isBuildMachine(CloudPlatform platform, Environment environment) {
        return !platform.isEnforced(environment)
                && platform.isDetected(new StandardEnvironment())
                && TestSupport.isSpringBootTest(environment);
    }

    /**
     * Returns the endpoint of a store that runs outside the application. On a platform, a loopback address belongs to a
     * proxy beside each instance, so the nodes can use neither a generated key nor their loopback addresses.
     */
    CoordinationEndpoint external(CoordinationEndpoint endpoint) {
        return platform == null
                ? endpoint
                : new CoordinationEndpoint(
                        endpoint.address(), false, endpoint.isUnauthenticated(), endpoint.directory());
    }

    /** Rejects the development server, which listens only on the loopback address. */
    CoordinationEndpoint embedded(CoordinationEndpoint endpoint) {
        if (platform != null) {
            throw refusal(
                    "a development ZooKeeper at " + endpoint.address(),
                    "every instance would be the master of its own cluster",
                    "Set ha.coordination.type=jdbc to use the application's database, or set"
                            + " ha.zookeeper.connect-string.");
        }
        return endpoint;
    }

    /** Rejects a database inside the process, which Spring Boot creates if H2 is present and no URL is set. */
    void requireShared(DatabaseAddress database, String consequence) {
        if (platform != null && database.isEmbedded()) {
            throw refusal(
                    "the embedded database " + database.text(),
                    consequence,
                    "Set spring.datasource.url to a database that all instances share.");
        }
    }

    private ConfigurationException refusal(String store, String consequence, String remedy) {
        return new ConfigurationException(
                "The application runs on the cloud platform " + platform + " and would use " + store
                        + ". Other instances cannot reach that store, so " + consequence + ".",
                remedy + " If there is never more than one instance, set ha.coordination.single-machine=true.");
    }
}
