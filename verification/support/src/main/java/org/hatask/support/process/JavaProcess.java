package org.hatask.support.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM that can be started, paused, stopped, killed and started again. The child never outlives this JVM: see
 * {@link Watchdog}.
 *
 * <p>Windows has no signals. There, a process cannot be paused, and SIGTERM acts like SIGKILL. Other systems need {@code sh} for
 * the signals that the JDK cannot send or ignore.
 *
 * <p>Thread-safe. The monitor guards state changes; queries do not block.
 */
public final class JavaProcess implements AutoCloseable {

    /** Whether this system has POSIX signals, which {@link #pause} needs. */
    public static final boolean HAS_SIGNALS = !System.getProperty("os.name").startsWith("Windows");

    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int TAIL_LINES = 30;

    /** Follows from the signals that the current process was sent. */
    private enum State {
        RUNNING,
        PAUSED,
        TERMINATING,
        PAUSED_AND_TERMINATING
    }

    private final String name;
    private final List<String> command;
    private final Map<String, String> environment;
    private final @Nullable Path logFile;
    private final Redirect errors;

    private volatile @Nullable Process process;
    private volatile State state = State.RUNNING;

    private JavaProcess(Builder builder) {
        this.name = builder.name;
        this.command = builder.command();
        this.environment = Map.copyOf(builder.environment);
        this.logFile = builder.logFile;
        this.errors = builder.errors;
    }

    /** Describes a JVM that runs a main class, by default from the class path of this JVM. */
    public static Builder mainClass(String mainClass) {
        return new Builder(mainClass, mainClass);
    }

    /** Describes a JVM that runs an executable jar. */
    public static Builder jar(Path jar) {
        Builder builder = new Builder(jar.getFileName().toString(), null);
        builder.classPath = jar.toString();
        return builder;
    }

    /** Describes a program that is not a JVM. JVM options and the class path do not apply. */
    public static Builder program(List<String> command) {
        Builder builder = new Builder(command.get(0), null);
        builder.program = command;
        return builder;
    }

    /** Starts the process. Also restarts a process that has exited. */
    public synchronized void start() {
        if (isAlive()) {
            throw new IllegalStateException(name + " is already running");
        }
        ProcessBuilder builder = new ProcessBuilder(command);
        // If the build runs in a pod, the child must not count as a deployment on Kubernetes.
        builder.environment().remove("KUBERNETES_SERVICE_HOST");
        builder.environment().putAll(environment);
        try {
            if (logFile != null) {
                Files.createDirectories(logFile.getParent());
                builder.redirectOutput(Redirect.appendTo(logFile.toFile()));
            }
            builder.redirectErrorStream(errors == Redirect.PIPE).redirectError(errors);
            Process started = Watchdog.startChild(builder);
            state = State.RUNNING;
            process = started;
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot start " + name, e);
        }
    }

    public String name() {
        return name;
    }

    /** Returns the process that was started last, for its streams, its CPU time and similar details. */
    public Process process() {
        Process current = process;
        if (current == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return current;
    }

    public long pid() {
        return process().pid();
    }

    public int exitStatus() {
        return process().exitValue();
    }

    public boolean isAlive() {
        Process current = process;
        return current != null && current.isAlive();
    }

    /** Returns whether the process is alive, is not paused, and was not asked to terminate. */
    public boolean isRunning() {
        return isAlive() && state == State.RUNNING;
    }

    /** Sends SIGSTOP, if the process {@linkplain #isRunning is running}. */
    public synchronized void pause() {
        if (!HAS_SIGNALS) {
            throw new UnsupportedOperationException("Cannot pause " + name + ", because Windows has no SIGSTOP");
        }
        if (isRunning()) {
            state = State.PAUSED;
            signal("STOP");
        }
    }

    /** Sends SIGCONT, if the process is paused. */
    public synchronized void resume() {
        if (isPaused()) {
            signal("CONT");
            state = state == State.PAUSED ? State.RUNNING : State.TERMINATING;
        }
    }

    /** Sends SIGTERM and returns at once. A paused process handles the signal after resuming. */
    public synchronized void terminate() {
        if (isAlive()) {
            state = isPaused() ? State.PAUSED_AND_TERMINATING : State.TERMINATING;
            // Process.destroy() would also close the streams.
            process().toHandle().destroy();
        }
    }

    /** Resumes the process, sends SIGTERM, and sends SIGKILL after the timeout. Returns whether the process exited without SIGKILL. */
    public boolean stop(Duration timeout) {
        resume();
        terminate();
        boolean exited = waitFor(timeout);
        if (!exited) {
            kill();
        }
        return exited;
    }

    /** Closes standard input, and sends SIGKILL after the timeout. Returns whether the process exited without SIGKILL. */
    public boolean stopByClosingInput(Duration timeout) throws IOException {
        try {
            process().getOutputStream().close();
            return waitFor(timeout);
        } finally {
            kill();
        }
    }

    /** Sends SIGKILL and waits for the exit. Does nothing if the process is not alive. */
    public synchronized void kill() {
        if (isAlive()) {
            waitUninterruptibly(process().destroyForcibly());
        }
    }

    /** Same as {@link #kill}. */
    @Override
    public void close() {
        kill();
    }

    /** Waits for the exit, and returns whether the process has exited. An interrupt ends the wait and stays set. */
    public boolean waitFor(Duration timeout) {
        Process current = process;
        try {
            return current == null || current.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return !isAlive();
        }
    }

    /**
     * Waits for the exit and returns the exit status.
     *
     * @throws IllegalStateException with the end of the log, after the timeout
     */
    public int awaitExit(Duration timeout) {
        if (!waitFor(timeout)) {
            throw new IllegalStateException(name + " is still alive after " + timeout.toSeconds() + "s" + logTail());
        }
        return exitStatus();
    }

    /**
     * Polls until a condition holds.
     *
     * @param description completes "waiting until", for example "it accepts connections"
     * @throws IllegalStateException with the end of the log, if the process exits or the timeout passes first
     */
    public void await(String description, Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (!isAlive()) {
                throw new IllegalStateException(name + " exited with status " + exitStatus() + " while waiting until "
                        + description + logTail());
            }
            if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException(name + ": gave up waiting until " + description + " (timeout "
                        + timeout.toSeconds() + "s)" + logTail());
            }
            waitFor(POLL_INTERVAL);
        }
    }

    public Path logFile() {
        if (logFile == null) {
            throw new IllegalStateException(name + " has no log file");
        }
        return logFile;
    }

    /** Returns the output of all starts so far. */
    public String log() {
        try {
            // Files.readString would fail on a character that is only partly written.
            return new String(Files.readAllBytes(logFile()), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the last lines of the log, to append to a message. Empty if there is no log file. */
    public String logTail() {
        if (logFile == null || !Files.exists(logFile)) {
            return "";
        }
        List<String> lines = log().lines().toList();
        List<String> last = lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size());
        return "\nThe end of " + logFile + ":\n  " + String.join("\n  ", last);
    }

    private boolean isPaused() {
        return state == State.PAUSED || state == State.PAUSED_AND_TERMINATING;
    }

    private static int waitUninterruptibly(Process process) {
        try {
            return process.waitFor();
        } catch (InterruptedException e) {
            int status = waitUninterruptibly(process);
            Thread.currentThread().interrupt();
            return status;
        }
    }

    private void signal(String signal) {
        if (!isAlive()) {
            return;
        }
        try {
            // The JDK sends only SIGTERM and SIGKILL, and minimal systems have kill only as a shell built-in.
            Process kill = new ProcessBuilder("sh", "-c", "kill -" + signal + " " + pid() + " 2>/dev/null").start();
            // kill can notice the exit of the process before the JDK does.
            if (waitUninterruptibly(kill) != 0 && !waitFor(Duration.ofSeconds(2))) {
                throw new IllegalStateException("Cannot send SIG" + signal + " to " + name + " (pid " + pid() + ")");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Collects the command line. Of two conflicting JVM options, the one added later applies. */
    public static final class Builder {

        private static final String LOADER_PATH = "-Dloader.path=";

        private final @Nullable String mainClass;
        private final List<String> options = new ArrayList<>();
        private final List<String> arguments = new ArrayList<>();
        private final Map<String, String> environment = new HashMap<>();
        private String name;
        private String classPath = System.getProperty("java.class.path");
        private @Nullable String application;
        private @Nullable Path logFile;
        private Redirect errors = Redirect.PIPE;
        private boolean ignoresCtrlC;
        private List<String> launcher = List.of();
        private @Nullable List<String> program;

        private Builder(String name, @Nullable String mainClass) {
            this.name = name;
            this.mainClass = mainClass;
        }

        /** Sets the name for messages. */
        public Builder name(String name) {
            this.name = name;
            return this;
        }

        public Builder classPath(String classPath) {
            this.classPath = classPath;
            return this;
        }

        public Builder classPath(List<Path> entries) {
            return classPath(entries.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator)));
        }

        /**
         * Loads the main class from a packaged Spring Boot application, if the system property {@code <application>.jar} names
         * its fat jar. Uses the faster {@link UnpackedJar} if that was prepared. The option {@code -Dloader.path} adds class
         * path entries in both cases.
         */
        public Builder packagedApplication(String application) {
            this.application = application;
            return this;
        }

        /** Adds options for a fast start and a 256 MB heap, so that many JVMs fit on one machine. Not for measurements. */
        public Builder lightweight() {
            return options(
                    "-Xmx256m",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    // With a smaller metaspace, class loading causes full collections.
                    "-XX:MetaspaceSize=128m",
                    "-XX:-UsePerfData");
        }

        /** Switches Spring Boot's virtual threads on or off. */
        public Builder virtualThreads(boolean enabled) {
            return options("-Dspring.threads.virtual.enabled=" + enabled);
        }

        public Builder options(String... jvmOptions) {
            return options(List.of(jvmOptions));
        }

        public Builder options(List<String> jvmOptions) {
            options.addAll(jvmOptions);
            return this;
        }

        public Builder arguments(String... programArguments) {
            return arguments(List.of(programArguments));
        }

        public Builder arguments(List<String> programArguments) {
            arguments.addAll(programArguments);
            return this;
        }

        /** Adds variables to the inherited environment. */
        public Builder environment(Map<String, String> variables) {
            environment.putAll(variables);
            return this;
        }

        /**
         * Appends the output to a file, whose directory also takes the temporary files of the child. Without a log file the
         * caller has to read the output from {@link JavaProcess#process()}.
         */
        public Builder logFile(Path file) {
            this.logFile = file.toAbsolutePath();
            return this;
        }

        /** Sends standard error to this JVM's standard error instead of the process's output. */
        public Builder inheritErrors() {
            this.errors = Redirect.INHERIT;
            return this;
        }

        /** Appends standard error to its own file. In the log file, a line of one stream can split a long line of the other. */
        public Builder errorFile(Path file) {
            this.errors = Redirect.appendTo(file.toFile());
            return this;
        }

        /**
         * Makes the child ignore SIGINT. A terminal sends that signal to all processes of a command at once, which would prevent this JVM
         * from stopping its children in order. On Windows, the child has its own console, which Ctrl-C does not reach.
         */
        public Builder ignoreCtrlC() {
            this.ignoresCtrlC = true;
            return this;
        }

        /** Starts the JVM through a command that replaces itself with the JVM, such as {@code nsenter}. */
        public Builder launcher(List<String> command) {
            this.launcher = command;
            return this;
        }

        /** Returns a process that is not started yet. */
        public JavaProcess build() {
            return new JavaProcess(this);
        }

        public JavaProcess start() {
            JavaProcess process = build();
            process.start();
            return process;
        }

        private List<String> command() {
            List<String> command = new ArrayList<>(launcher);
            if (ignoresCtrlC && HAS_SIGNALS) {
                // exec keeps the pid and the ignored signal, and a JVM installs no handler for an ignored signal.
                command.addAll(List.of("sh", "-c", "trap '' INT; exec \"$@\"", "sh"));
            }
            command.addAll(program != null ? program : java());
            command.addAll(arguments);
            return List.copyOf(command);
        }

        private List<String> java() {
            List<String> command = new ArrayList<>();
            command.add(JAVA);
            // A killed process leaves its temporary files behind, so keep them where the caller cleans up.
            command.add("-Djava.io.tmpdir="
                    + (logFile != null ? logFile.getParent() : System.getProperty("java.io.tmpdir")));
            command.addAll(options);
            command.addAll(entryPoint());
            return command;
        }

        private List<String> entryPoint() {
            if (mainClass == null) {
                return List.of("-jar", classPath);
            }
            String jar = application == null ? null : System.getProperty(application + ".jar");
            if (jar == null) {
                return List.of("-cp", classPath, mainClass);
            }
            String unpacked = System.getProperty(application + ".unpacked");
            if (unpacked == null) {
                return List.of(
                        "-cp",
                        jar,
                        "-Dloader.main=" + mainClass,
                        "org.springframework.boot.loader.launch.PropertiesLauncher");
            }
            String loaderPath = options.stream()
                    .filter(option -> option.startsWith(LOADER_PATH))
                    .map(option -> File.pathSeparator
                            + option.substring(LOADER_PATH.length()).replace(",", File.pathSeparator))
                    .collect(Collectors.joining());
            return List.of(
                    "-XX:SharedArchiveFile=" + Path.of(unpacked, "classes.jsa"),
                    "-cp",
                    Path.of(unpacked).resolve(Path.of(jar).getFileName()) + loaderPath,
                    mainClass);
        }
    }
}
