package org.hatask.internal.autoconfigure.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Loads the main class from a jar or a directory, beside the configuration files of the test. */
class ForgottenProfileTest {

    private static final String MAIN = Shop.class.getName().replace('.', '/') + ".class";
    private static final String PROD = "application-prod.properties";
    private static final String JDBC =
            "ha.coordination.type=jdbc\nspring.datasource.url=jdbc:postgresql://${DB_HOST}/desk";

    @TempDir
    Path directory;

    private final List<URLClassLoader> loaders = new ArrayList<>();

    @AfterEach
    void closeJars() throws IOException {
        for (URLClassLoader loader : loaders) {
            loader.close();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "application-prod.properties, ha.coordination.type=jdbc",
        "application-prod.properties, ha.zookeeper.connectString=${ZK}",
        "config/application-prod.yml, 'ha: {coordination: {type: JDBC}}'",
        "application.yaml, 'a: b\n---\nspring.config.activate.on-profile: prod\nha.zookeeper.connect-string: zk:2181'"
    })
    void aJarWhoseInactiveProfileHasAStoreDoesNotStart(String file, String content) throws Exception {
        node(jar("shop.jar", file, content)).run(ForgottenProfileTest::assertRefused);

        assertThat(directory.resolve("data")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({
        "application-prod.properties, classpath:config/store.properties, config/store.properties",
        "config/application-prod.properties, 'configserver:,optional:absent.yml,store.properties', config/store.properties",
        "application.properties, optional:classpath:/store.properties, store-prod.properties"
    })
    void theStoreOfAnInactiveProfileMayBeInAnImportedFile(String file, String imports, String imported)
            throws Exception {
        String importsItself = "\nspring.config.import=classpath:" + imported;
        Map<String, String> files =
                Map.of(file, "spring.config.import=" + imports, "store.properties", "", imported, JDBC + importsItself);

        node(jar("shop.jar", files)).run(ForgottenProfileTest::assertRefused);
    }

    @Test
    void aProfileWithAnEmbeddedDatabaseIsNoStoreForSeveralMachines() throws Exception {
        String dev = "application-dev.properties";
        String embedded = "ha.coordination.type=jdbc\nspring.datasource.url=jdbc:h2:mem:dev";

        node(jar("first.jar", dev, embedded)).run(context -> assertThat(context).hasNotFailed());
        node(jar("later.jar", Map.of(dev, embedded, PROD, JDBC))).run(ForgottenProfileTest::assertRefused);
    }

    @Test
    void unpackedClassesStartOnlyInAProject() throws Exception {
        Path classes = directory.resolve("shop/target/classes");
        Files.createDirectories(classes.resolve(MAIN).getParent());
        Files.write(classes.resolve(MAIN), mainClass());
        Path resources = Files.createDirectories(directory.resolve("resources"));
        Files.writeString(resources.resolve(PROD), JDBC);

        node(classes, resources).run(ForgottenProfileTest::assertRefused);

        Files.createFile(directory.resolve("shop/pom.xml"));
        node(classes, resources).run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aFirstJarStartsBesideTheProfileOfALibraryAndProfilesWithoutAStore() throws Exception {
        node(
                        jar(
                                "shop.jar",
                                "application-dev.properties",
                                "ha.coordination.type=zookeeper\nha.zookeeper.auth=${AUTH}"),
                        jar("library.jar", PROD, JDBC))
                .withPropertyValues("ha.zookeeper.connect-string=${ZK:}")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void theCommandLineCanAskForASingleMachine() throws Exception {
        node(jar("shop.jar", PROD, JDBC))
                .withPropertyValues("ha.coordination.single-machine=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void anEmbeddedDatabaseDoesNotReplaceTheDatabaseOfAnInactiveProfile() throws Exception {
        ApplicationContextRunner node = node(jar("shop.jar", PROD, JDBC))
                .withBean(
                        DriverManagerDataSource.class,
                        () -> new DriverManagerDataSource("jdbc:h2:mem:forgotten;DB_CLOSE_DELAY=-1"))
                .withPropertyValues("ha.coordination.type=jdbc", "user.home=" + directory);

        node.run(ForgottenProfileTest::assertRefused);
        node.withPropertyValues("spring.profiles.active=prod")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void anEmptyVariableDoesNotSelectTheDevelopmentServer() throws Exception {
        node().withPropertyValues("ha.zookeeper.connect-string=${ZK}", "ZK=")
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("is ${ZK}, and that variable is empty"));
    }

    private static void assertRefused(AssertableApplicationContext context) {
        assertThat(context)
                .getFailure()
                .hasMessageContainingAll(
                        "its own master", "--spring.profiles.active=prod", "--ha.coordination.single-machine=true");
    }

    private ApplicationContextRunner node(Path... classPath) throws Exception {
        List<URL> urls = new ArrayList<>();
        for (Path entry : classPath) {
            urls.add(entry.toUri().toURL());
        }
        URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), new WithoutMainClass());
        loaders.add(loader);
        return new ApplicationContextRunner()
                .withClassLoader(loader)
                .withUserConfiguration(urls.isEmpty() ? Shop.class : loader.loadClass(Shop.class.getName()))
                .withConfiguration(AutoConfigurations.of(HaCoordinationAutoConfiguration.class))
                .withPropertyValues(
                        "ha.zookeeper.embedded.port=" + FreePorts.one(),
                        "ha.zookeeper.embedded.data-dir=" + directory.resolve("data"));
    }

    private static final class WithoutMainClass extends ClassLoader {

        WithoutMainClass() {
            super(Shop.class.getClassLoader());
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.equals(Shop.class.getName())) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }

        @Override
        public URL getResource(String name) {
            return name.equals(MAIN) ? null : super.getResource(name);
        }
    }

    private Path jar(String name, String file, String content) throws IOException {
        return jar(name, Map.of(file, content));
    }

    private Path jar(String name, Map<String, String> files) throws IOException {
        Path jar = directory.resolve(name);
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new JarEntry("config/"));
            out.putNextEntry(new JarEntry(MAIN));
            out.write(mainClass());
            for (var file : files.entrySet()) {
                out.putNextEntry(new JarEntry(file.getKey()));
                out.write(file.getValue().getBytes(UTF_8));
            }
        }
        return jar;
    }

    private static byte[] mainClass() throws IOException {
        try (InputStream in = Shop.class.getResourceAsStream("/" + MAIN)) {
            return in.readAllBytes();
        }
    }
}
