package org.hatask.classpaths;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A generation of Spring Boot. Maven resolves all libraries of a generation once, in the module of the same name. The class path of
 * an application is the part of that dependency tree that its own dependencies reach. Immutable.
 */
enum Generation {
    BOOT3("boot3", "ha-spring-boot-starter"),
    BOOT4("boot4", "ha-spring-boot4-starter");

    private final String starter;

    /** The keys of these maps are artifacts without a version, such as {@code org.springframework:spring-tx}. */
    private final Map<String, List<String>> dependencies = new HashMap<>();

    private final Map<String, List<Path>> files = new HashMap<>();

    Generation(String module, String starter) {
        this.starter = starter;
        try {
            readTree(Path.of(module, "target", "tree.txt"));
            readFiles(Path.of(module, "target", "files.txt"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void readTree(Path file) throws IOException {
        Pattern node = Pattern.compile("( *)\\(?([^: ]+:[^:]+):.*");
        List<String> ancestors = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            Matcher matcher = node.matcher(line);
            if (matcher.matches()) {
                int depth = matcher.group(1).length() / 3;
                ancestors.subList(depth, ancestors.size()).clear();
                dependencies.putIfAbsent(matcher.group(2), new ArrayList<>());
                if (depth > 0) {
                    dependencies.get(ancestors.get(depth - 1)).add(matcher.group(2));
                }
                ancestors.add(matcher.group(2));
            }
        }
    }

    private void readFiles(Path file) throws IOException {
        // The name of the Java module follows the file, in colour if Maven runs in a terminal.
        Pattern artifact = Pattern.compile(" *([^: ]+:[^:]+):jar:.*?:(?:compile|runtime):(.*?)(?:\\e.*| -- .*)?");
        for (String line : Files.readAllLines(file)) {
            Matcher matcher = artifact.matcher(line);
            if (matcher.matches()) {
                // An artifact has several files if it has classifiers.
                files.computeIfAbsent(matcher.group(1), any -> new ArrayList<>())
                        .add(Path.of(matcher.group(2)));
            }
        }
    }

    /** Returns the class path of an application that declares our starter and the libraries with these artifact ids. */
    List<Path> classPath(List<String> artifactIds) {
        Deque<String> open = new ArrayDeque<>();
        artifactIds.forEach(id -> open.add(find(id)));
        open.add(find(starter));
        Set<String> reached = new LinkedHashSet<>();
        while (!open.isEmpty()) {
            String artifact = open.remove();
            if (reached.add(artifact)) {
                open.addAll(dependencies.get(artifact));
            }
        }
        return reached.stream()
                .flatMap(artifact -> Objects.requireNonNull(files.get(artifact), artifact).stream())
                .toList();
    }

    private String find(String artifactId) {
        return dependencies.keySet().stream()
                .filter(artifact -> artifact.endsWith(":" + artifactId))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("Add " + artifactId + " to the POM of " + this));
    }
}
