package org.hatask.versions;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/** The shop application as Maven packaged it for one Spring Boot version, including its libraries. */
enum UserApp {
    BOOT_3_5("3.5"),
    BOOT_4_0("4.0"),
    BOOT_4_1("4.1"),
    BOOT_4_2("4.2");

    static final String MAIN = "com.example.shop.ShopApplication";

    private static final String CLASSES = "BOOT-INF/classes/";
    private static final String LIBRARIES = "BOOT-INF/lib/";
    private static final String JDBC_LIBRARIES =
            "(HikariCP|spring-(jdbc|tx)|spring-boot-(jdbc|sql|transaction|persistence))-\\d.*";

    private final String version;
    private boolean isUnpacked;

    UserApp(String version) {
        this.version = version;
    }

    /** Returns the class path, with the application's own classes first. */
    synchronized List<Path> classPath() throws IOException {
        Path unpacked = Path.of("target", "user-app-" + version).toAbsolutePath();
        if (!isUnpacked) {
            // The directory of an earlier build may contain other versions.
            FileSystemUtils.deleteRecursively(unpacked);
            unpack(unpacked);
            isUnpacked = true;
        }
        List<Path> classPath = new ArrayList<>(List.of(unpacked.resolve(CLASSES)));
        try (Stream<Path> libraries = Files.list(unpacked.resolve(LIBRARIES))) {
            libraries.sorted().forEach(classPath::add);
        }
        return classPath;
    }

    /** Returns the class path with Spring JDBC from the application's tests, and with this JVM's PostgreSQL driver. */
    List<Path> classPathWithJdbc() throws IOException {
        List<Path> classPath = classPath();
        classPath.addAll(select(Files.readString(buildOutput("classpath")), JDBC_LIBRARIES));
        classPath.addAll(select(System.getProperty("java.class.path"), "postgresql-.*"));
        return classPath;
    }

    private static List<Path> select(String classPath, String fileNames) {
        return Stream.of(classPath.strip().split(File.pathSeparator))
                .map(Path::of)
                .filter(library -> library.getFileName().toString().matches(fileNames))
                .toList();
    }

    /** Returns a file in the application's build directory. */
    Path buildOutput(String name) {
        return Path.of("..", "user-app", version, "target", name);
    }

    private void unpack(Path directory) throws IOException {
        try (JarFile jar = new JarFile(
                buildOutput("user-app-" + version + "-0.1.0-SNAPSHOT.jar").toFile())) {
            Enumeration<JarEntry> entries = jar.entries();
            while (entries.hasMoreElements()) {
                JarEntry entry = entries.nextElement();
                if (!entry.isDirectory() && entry.getName().startsWith("BOOT-INF/")) {
                    Path file = directory.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    try (InputStream in = jar.getInputStream(entry)) {
                        Files.copy(in, file, StandardCopyOption.REPLACE_EXISTING);
                    }
                }
            }
        }
    }

    @Override
    public String toString() {
        return "Spring Boot " + version;
    }
}
