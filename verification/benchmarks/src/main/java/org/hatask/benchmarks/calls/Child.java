package org.hatask.benchmarks.calls;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.benchmarks.Benchmarks;
import org.hatask.support.process.JavaProcess;

/** A child process of a benchmark. Commands and responses are lines on its standard input and output. */
public final class Child implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final JavaProcess process;
    private final BufferedReader from;
    private final PrintWriter to;

    private Child(JavaProcess process) {
        this.process = process;
        this.from = process.process().inputReader(StandardCharsets.UTF_8);
        this.to = new PrintWriter(process.process().outputWriter(StandardCharsets.UTF_8), true);
    }

    static Child start(Contenders contender, Place place, List<String> moreJavaOptions) throws IOException {
        List<String> javaOptions = new ArrayList<>(contender.javaOptions());
        javaOptions.addAll(moreJavaOptions);
        return start(contender.classPath(), javaOptions, "member", contender.option(), place.toString());
    }

    /**
     * @param arguments passed to {@link Benchmarks}; the command must respond with {@link Member#say} and exit at the end of
     * its input
     */
    public static Child start(List<String> javaOptions, String... arguments) throws IOException {
        return start(System.getProperty("java.class.path"), javaOptions, arguments);
    }

    private static Child start(String classPath, List<String> javaOptions, String... arguments) throws IOException {
        return new Child(JavaProcess.mainClass(Benchmarks.class.getName())
                .classPath(classPath)
                .options(javaOptions)
                .arguments(arguments)
                .inheritErrors()
                .start());
    }

    /** Waits until the process is ready. */
    public void await() throws IOException {
        answer();
    }

    public String ask(String question) throws IOException {
        tell(question);
        return answer();
    }

    public void tell(String question) {
        to.println(question);
    }

    public String answer() throws IOException {
        for (String line = from.readLine(); line != null; line = from.readLine()) {
            if (line.startsWith(Member.MARK)) {
                return line.substring(Member.MARK.length());
            }
        }
        throw new IllegalStateException("Process " + process.pid() + " has exited: "
                + process.process().info().commandLine().orElse(""));
    }

    /** Returns the CPU time since the start of the process. */
    public Duration cpu() {
        return process.process().info().totalCpuDuration().orElse(Duration.ZERO);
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
        to.close();
        if (!process.waitFor(PATIENCE)) {
            System.err.println("Process " + process.pid() + " did not exit in time and is killed");
            process.kill();
        }
    }
}
