package org.hatask.benchmarks.calls;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** The measured contenders. */
enum Contenders {
    HA_TASK("HA Task", HaTaskCalls::new),
    /** The same as {@link #HA_TASK}, so the ratio of the two shows how much of any other ratio may be chance. */
    CONTROL("HA Task again", HaTaskCalls::new),
    /**
     * An earlier version of this project. {@code BENCHMARKS_BEFORE} names a clone in which {@code verification/benchmarks/run}
     * has run.
     */
    BEFORE("HA Task before", HaTaskCalls::new) {
        @Override
        String classPath() {
            String clone = System.getenv("BENCHMARKS_BEFORE");
            if (clone == null) {
                throw new IllegalArgumentException(
                        "Set BENCHMARKS_BEFORE to a clone of an earlier version in which verification/benchmarks/run has run.");
            }
            Path classes = Path.of(super.classPath()).toAbsolutePath().resolve("../../classes");
            return classes + File.pathSeparator + Path.of(clone, "verification/benchmarks/target/run/lib/*");
        }
    },
    DUBBO("Dubbo", DubboCalls::plain),
    DUBBO_TLS("Dubbo, TLS", DubboCalls::overTls),
    // A method reference would load gRPC with this enum, and the class path of BEFORE may lack that library.
    GRPC("gRPC, TLS", () -> new GrpcCalls()),
    HAZELCAST("Hazelcast", HazelcastCalls::new, HazelcastCalls.JAVA_OPTIONS),
    TLS_ECHO("TLS echo", TlsEchoCalls::new);

    /** On two cores, the common pool has one thread, which would limit a peer that completes its calls there. */
    private static final String COMMON_POOL = "-Djava.util.concurrent.ForkJoinPool.common.parallelism="
            + Math.max(3, Runtime.getRuntime().availableProcessors() - 1);

    private final String title;
    private final Supplier<CallContender> factory;
    private final List<String> javaOptions = new ArrayList<>(List.of("-Xms512m", "-Xmx512m"));

    Contenders(String title, Supplier<CallContender> factory) {
        this(title, factory, List.of());
    }

    Contenders(String title, Supplier<CallContender> factory, List<String> more) {
        this.title = title;
        this.factory = factory;
        this.javaOptions.addAll(more);
    }

    String title() {
        return title;
    }

    /** Returns the class path of the contender's processes. */
    String classPath() {
        return System.getProperty("java.class.path");
    }

    CallContender create() {
        return factory.get();
    }

    /** Returns the JVM options. All contenders use the same, except for options that a library requires. */
    List<String> javaOptions() {
        List<String> options = new ArrayList<>(javaOptions);
        options.add(COMMON_POOL);
        if (this == DUBBO_TLS || this == GRPC || this == TLS_ECHO) {
            options.add(Certificates.javaOption());
        }
        return options;
    }

    /** Returns the name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
