package org.hatask.benchmarks.starter;

import com.zaxxer.hikari.HikariDataSource;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.Callable;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.Rounds;
import org.hatask.support.process.JavaProcess;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Compares a web application that has Actuator, PostgreSQL and AspectJ with the same application plus the starter. The node uses
 * that database for coordination and tasks, and excludes ZooKeeper. Each start is a new process with the class path of such an
 * application. The application with the starter also runs with class data sharing (CDS) and with the JDK's AOT cache.
 */
@Command(
        name = "starter",
        description = "Measures the startup time and the memory that the starter adds to a web application.")
public final class StarterBenchmark implements Callable<Integer> {

    private static final List<String> COLUMNS = List.of(
            "started, ms",
            "first response, ms",
            "heap, KiB",
            "metaspace, KiB",
            "threads",
            "classes",
            "beans",
            "CPU until then, ms");

    private static final String PLAIN = "without the starter";
    private static final String STARTER = "with the starter";
    private static final String BASELINE = "with the baseline";

    /** With the options below, a start fails if the JVM cannot use the file. */
    private static final List<Cache> CACHES = List.of(
            new Cache(
                    "with the starter and CDS",
                    List.of("-XX:ArchiveClassesAtExit=%s.jsa"),
                    List.of("-XX:SharedArchiveFile=%s.jsa", "-Xshare:on")),
            new Cache(
                    "with the starter and the AOT cache",
                    List.of("-XX:AOTCacheOutput=%s.aot", "-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTAdapterCaching"),
                    List.of("-XX:AOTCache=%s.aot", "-XX:AOTMode=on")));

    /** The JVM options that write a cache in a training run, and those that use it. {@code %s} is the start of its path. */
    private record Cache(String name, List<String> training, List<String> use) {}

    /** Matches the start of the names of the libraries that both applications have. */
    private static final Pattern PLAIN_LIBRARIES =
            Pattern.compile("spring-(aop|beans|context-\\d|core|expression|jdbc|tx|web|boot-(?!jarmode|starter|.*test))"
                    + "|tomcat|jackson|jspecify|commons-logging|jakarta.annotation|logback|log4j|slf4j|jul-to|snakeyaml"
                    + "|micrometer|HdrHistogram|HikariCP|postgresql|aspectjweaver");

    /** Matches the start of the names of the libraries that the starter adds. */
    private static final Pattern STARTER_LIBRARIES =
            Pattern.compile("ha-(?!zookeeper|benchmarks)|resilience4j|reactor-core|reactive-streams"
                    + "|netty-(buffer|codec-base|common|handler|resolver|transport(-native-unix-common)?)-\\d"
                    + "|spring-security-crypto|spring-cloud-(commons|context|loadbalancer)");

    @Option(
            names = "--rounds",
            defaultValue = "5",
            converter = Positive.class,
            description = "How often each figure is measured.")
    private int number;

    @Option(
            names = "--settle",
            defaultValue = "13",
            converter = NotNegative.class,
            description = "The seconds for deferred initialization to finish and for startup threads to exit.")
    private int settleSeconds;

    @Option(names = "--baseline", description = "A directory with the jars that another version of the starter adds.")
    private Path baseline;

    @Mixin
    private JavaOptions javaOptions;

    private final Rounds rounds = new Rounds();

    @Override
    public Integer call() throws Exception {
        Path classes = Files.createTempDirectory("ha-benchmark-classes-").resolve("application.jar");
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(classes))) {
            copy(jar, PlainApplication.class, "PlainApplication$Greeter");
            copy(jar, TaskApplication.class, "TaskApplication$Greeter", "TaskApplication$GreetingService");
        }
        Map<String, List<Path>> starters = new LinkedHashMap<>();
        starters.put(STARTER, libraries(STARTER_LIBRARIES));
        if (baseline != null) {
            try (Stream<Path> jars = Files.list(baseline)) {
                starters.put(BASELINE, jars.sorted().toList());
            }
        }
        try (PostgreSql server = PostgreSql.start()) {
            // The versions can have different tables.
            Map<String, String> urls = new LinkedHashMap<>();
            for (String name : starters.keySet()) {
                System.out.println(name + ": " + starters.get(name).size() + " more jars");
                try (HikariDataSource database = server.newDatabase()) {
                    urls.put(name, database.getJdbcUrl());
                }
            }
            for (Cache cache : CACHES) {
                train(node(urls.get(STARTER), classes, starters.get(STARTER), 0)
                        .options(withPath(cache.training(), classes))
                        .logFile(classes.resolveSibling("training.log")));
            }
            for (int round = 0; round <= number; round++) {
                if (round > 0) {
                    measure(round, PLAIN, command(PlainApplication.class, server.url(), classes, List.of()));
                }
                for (String name : starters.keySet()) {
                    measure(round, name, node(urls.get(name), classes, starters.get(name), round));
                }
                for (Cache cache : CACHES) {
                    measure(
                            round,
                            cache.name(),
                            node(urls.get(STARTER), classes, starters.get(STARTER), round)
                                    .options(withPath(cache.use(), classes)));
                }
            }
        }
        Rounds.print("median", "%.0f", rounds.subjects(), COLUMNS, rounds::median);
        Rounds.print(
                "difference",
                "%.0f",
                List.copyOf(starters.keySet()),
                COLUMNS,
                (name, column) -> OptionalDouble.of(rounds.median(name, column).orElseThrow()
                        - rounds.median(PLAIN, column).orElseThrow()));
        return 0;
    }

    /** Starts and measures an application. Round 0 only creates the tables and fills the file system cache. */
    private void measure(int round, String name, JavaProcess.Builder command) throws Exception {
        try (RunningApplication application = RunningApplication.start(command)) {
            double[] figures = application.measure(round == 0 ? Duration.ZERO : Duration.ofSeconds(settleSeconds));
            StringBuilder line = new StringBuilder(round == 0 ? "  warm-up, " : "  ").append(name);
            for (int i = 0; i < figures.length; i++) {
                line.append(String.format(Locale.ROOT, ", %s %.0f", COLUMNS.get(i), figures[i]));
                if (round > 0) {
                    rounds.add(name, COLUMNS.get(i), figures[i]);
                }
            }
            System.out.println(line);
        }
    }

    private static void train(JavaProcess.Builder command) {
        try (JavaProcess training =
                command.options("-Dspring.context.exit=onRefresh").start()) {
            if (training.awaitExit(Duration.ofMinutes(5)) != 0) {
                throw new IllegalStateException("The training run has failed:\n" + training.logTail());
            }
        }
    }

    private static List<String> withPath(List<String> options, Path file) {
        return options.stream().map(option -> option.formatted(file)).toList();
    }

    /**
     * Copies the classes out of the benchmark jar, because that jar's manifest adds all libraries to the class path. The target is a
     * jar, because the caches do not support directories.
     */
    private static void copy(JarOutputStream jar, Class<?> main, String... nested) throws IOException {
        List<String> names = new ArrayList<>(List.of(nested));
        names.add(main.getSimpleName());
        for (String name : names) {
            try (InputStream bytes = main.getResourceAsStream(name + ".class")) {
                jar.putNextEntry(new JarEntry(main.getPackageName().replace('.', '/') + "/" + name + ".class"));
                bytes.transferTo(jar);
            }
        }
    }

    private JavaProcess.Builder node(String url, Path classes, List<Path> starter, int round) throws IOException {
        return command(TaskApplication.class, url, classes, starter)
                .arguments(
                        "--ha.coordination.type=jdbc",
                        "--ha.jdbc.initialize-schema=" + (round == 0 ? "always" : "embedded"));
    }

    private JavaProcess.Builder command(Class<?> main, String url, Path classes, List<Path> added) throws IOException {
        Stream<Path> libraries = Stream.concat(libraries(PLAIN_LIBRARIES).stream(), added.stream());
        return JavaProcess.mainClass(main.getName())
                .classPath(Stream.concat(Stream.of(classes), libraries).toList())
                .options(javaOptions.withDefaults("-Xmx256m"))
                .arguments(
                        "--server.port=0",
                        "--server.address=127.0.0.1",
                        "--spring.application.name=benchmark",
                        "--spring.datasource.url=" + url + "?user=test",
                        "--spring.main.banner-mode=off");
    }

    /** Lists the matching libraries of this process: those beside the benchmark jar, or else its class path. */
    private static List<Path> libraries(Pattern names) throws IOException {
        String[] entries = System.getProperty("java.class.path").split(File.pathSeparator);
        try (Stream<Path> all = entries.length == 1
                ? Files.list(Path.of(entries[0]).toAbsolutePath().resolveSibling("lib"))
                : Stream.of(entries).map(Path::of)) {
            return all.filter(library -> names.matcher(name(library)).lookingAt())
                    .sorted()
                    .toList();
        }
    }

    /** Returns the name of a jar, or {@code ha-core} for the directory {@code core/target/classes}. */
    private static String name(Path library) {
        return library.endsWith("target/classes")
                ? "ha-" + library.getParent().getParent().getFileName()
                : library.getFileName().toString();
    }
}
