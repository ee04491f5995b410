package com.example.shop;

import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.support.process.JavaProcess;

/** Runs the application in a separate process from a class path, as an IDE does. */
final class ShopProcess implements AutoCloseable {

    private final JavaProcess process;

    /**
     * @param libraries selects jars from the test class path by file name
     * @param options the JVM options
     */
    ShopProcess(Path classes, Predicate<String> libraries, Path log, List<String> options, String... properties) {
        String jars = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !Path.of(entry).startsWith(Path.of("target").toAbsolutePath()))
                .filter(entry -> !entry.contains("test-support"))
                .filter(entry -> libraries.test(new File(entry).getName()) && !isDatabaseLibrary(new File(entry).getName()))
                .collect(Collectors.joining(File.pathSeparator));
        this.process = JavaProcess.mainClass(ShopApplication.class.getName())
                .classPath(classes + File.pathSeparator + jars)
                .lightweight()
                .options(options)
                .arguments(Stream.of(properties).map("--"::concat).toList())
                .logFile(log)
                .start();
    }

    /** Identifies database libraries, which only other tests need. */
    private static boolean isDatabaseLibrary(String jar) {
        return Stream.of("spring-jdbc-", "hibernate-core-", "h2-").anyMatch(jar::startsWith);
    }

    String log() {
        return process.log();
    }

    @Override
    public void close() {
        process.close();
    }
}
