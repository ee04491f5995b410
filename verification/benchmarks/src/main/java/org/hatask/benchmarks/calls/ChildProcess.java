package org.hatask.benchmarks.calls;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.benchmarks.ChildMain;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.ProcessStat;

/** A child process of a benchmark. Commands and responses are lines on its standard input and output. */
public final class ChildProcess implements AutoCloseable {

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration CPU_SAMPLE_INTERVAL = Duration.ofMillis(100);
    private static final Duration COMPILER_TIMEOUT = Duration.ofSeconds(10);

    private final JavaProcess process;
    private final BufferedReader responses;
    private final PrintWriter commands;

    private ChildProcess(JavaProcess process) {
        this.process = process;
        this.responses = process.process().inputReader(StandardCharsets.UTF_8);
        this.commands = new PrintWriter(process.process().outputWriter(StandardCharsets.UTF_8), true);
    }

    static ChildProcess start(Contenders contender, ProcessPosition position, List<String> moreJavaOptions)
            throws IOException {
        List<String> javaOptions = new ArrayList<>(contender.javaOptions());
        javaOptions.addAll(moreJavaOptions);
        return start(List.of(), contender.classPath(), javaOptions, "member", contender.name(), position.toString());
    }

    /**
     * @param arguments passed to {@link ChildMain}; the command must respond with {@link ContenderProcess#respond} and exit at the end of
     * its input
     */
    public static ChildProcess start(List<String> javaOptions, String... arguments) throws IOException {
        return startThrough(List.of(), javaOptions, arguments);
    }

    /** Starts the process through a command that replaces itself with the JVM, such as {@code taskset}. */
    public static ChildProcess startThrough(List<String> launcher, List<String> javaOptions, String... arguments)
            throws IOException {
        return start(launcher, System.getProperty("java.class.path"), javaOptions, arguments);
    }

    private static ChildProcess start(
            List<String> launcher, String classPath, List<String> javaOptions, String... arguments) throws IOException {
        return new ChildProcess(JavaProcess.mainClass(ChildMain.class.getName())
                .launcher(launcher)
                .classPath(classPath)
                .options(javaOptions)
                .arguments(arguments)
                .inheritErrors()
                .start());
    }

    /** Waits until the process is ready. */
    public void awaitReady() throws IOException {
        readResponse();
    }

    public String request(String command) throws IOException {
        send(command);
        return readResponse();
    }

    public void send(String command) {
        commands.println(command);
    }

    public String readResponse() throws IOException {
        for (String line = responses.readLine(); line != null; line = responses.readLine()) {
            if (line.startsWith(ContenderProcess.RESPONSE_PREFIX)) {
                return line.substring(ContenderProcess.RESPONSE_PREFIX.length());
            }
        }
        throw new IllegalStateException("Process " + process.pid() + " has exited: "
                + process.process().info().commandLine().orElse(""));
    }

    /** Returns the CPU time since the start of the process. */
    public Duration cpu() {
        return process.process().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /** Returns the total CPU time of the processes. */
    public static Duration cpu(List<ChildProcess> processes) {
        return processes.stream().map(process -> process.cpu()).reduce(Duration.ZERO, Duration::plus);
    }

    /** Waits until the JIT compilers are idle. Under load, the compilation would take minutes on two cores. */
    public static void awaitCompilersIdle(List<ChildProcess> processes) throws InterruptedException {
        awaitCompilersIdle(processes, COMPILER_TIMEOUT);
    }

    /** Waits until the JIT compilers are idle, or until the timeout. */
    public static void awaitCompilersIdle(List<ChildProcess> processes, Duration timeout) throws InterruptedException {
        for (long i = 0; i < timeout.dividedBy(CPU_SAMPLE_INTERVAL); i++) {
            Duration before = cpu(processes);
            Thread.sleep(CPU_SAMPLE_INTERVAL.toMillis());
            if (cpu(processes).minus(before).compareTo(CPU_SAMPLE_INTERVAL.dividedBy(2)) < 0) {
                return;
            }
        }
    }

    /** Returns the part of {@link #cpu} that the threads of the JIT compilers have used. */
    public Duration compilerCpu() throws IOException {
        try (Stream<Path> threads = Files.list(Path.of("/proc", "" + process.pid(), "task"))) {
            return threads.flatMap(thread -> ProcessStat.read(thread).stream())
                    .filter(thread -> thread.name().contains("CompilerThre"))
                    .map(ProcessStat::cpu)
                    .reduce(Duration.ZERO, Duration::plus);
        }
    }

    void pause() {
        process.pause();
    }

    void resume() {
        process.resume();
    }

    /** Sends SIGKILL and returns at once, so that the caller can time the failover from this moment. */
    public void kill() {
        process.process().destroyForcibly();
    }

    /** Lets the process exit by itself, and kills it after a timeout. */
    @Override
    public void close() throws Exception {
        commands.close();
        if (!process.waitFor(EXIT_TIMEOUT)) {
            System.err.println("Process " + process.pid() + " did not exit in time and is killed");
            process.kill();
        }
    }
}
