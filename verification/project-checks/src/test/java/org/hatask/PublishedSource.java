package org.hatask;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A source file of a published module, with the qualified name of its top-level type. */
record PublishedSource(Path file, String typeName) {

    static final Path ROOT = Path.of("../..");

    private static final Set<String> API_PACKAGES = Set.of("org.hatask", "org.hatask.spi", "org.hatask.test");

    /** Returns all files except package descriptions, ordered by type name. */
    static List<PublishedSource> all() throws IOException {
        List<Path> modules = new ArrayList<>(
                List.of(ROOT.resolve("ha-spring-boot-autoconfigure"), ROOT.resolve("ha-spring-boot-starter")));
        try (Stream<Path> nested = Files.list(ROOT.resolve("modules"))) {
            nested.forEach(modules::add);
        }
        List<PublishedSource> sources = new ArrayList<>();
        for (Path module : modules) {
            Path root = module.resolve("src/main/java");
            try (Stream<Path> files = Files.isDirectory(root) ? Files.walk(root) : Stream.empty()) {
                files.filter(file -> file.toString().endsWith(".java") && !file.endsWith("package-info.java"))
                        .forEach(file -> sources.add(new PublishedSource(
                                file,
                                root.relativize(file)
                                        .toString()
                                        .replace(".java", "")
                                        .replace(File.separatorChar, '.'))));
            }
        }
        sources.sort(Comparator.comparing(PublishedSource::typeName));
        return sources;
    }

    boolean isInAutoConfigurationPackage() {
        return typeName.startsWith("org.hatask.autoconfigure.");
    }

    boolean isApi() {
        return isInAutoConfigurationPackage()
                || API_PACKAGES.contains(typeName.substring(0, Math.max(0, typeName.lastIndexOf('.'))));
    }
}
