package org.hatask.benchmarks.starter;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.hatask.support.process.JavaProcess;

/** An application in a separate process, which is measured from the outside. */
final class RunningApplication implements AutoCloseable {

    private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+)");
    private static final Pattern STARTED = Pattern.compile("Started \\w+ in ([\\d.]+) seconds");
    private static final Pattern BEANS = Pattern.compile("Beans: (\\d+)");
    private static final Pattern COUNTER = Pattern.compile("(?m)^([\\w.]+)=(\\d+)$");

    private final JavaProcess process;
    private final long startNanos;

    private RunningApplication(JavaProcess process, long startNanos) {
        this.process = process;
        this.startNanos = startNanos;
    }

    static RunningApplication start(JavaProcess.Builder jvm) {
        long now = System.nanoTime();
        return new RunningApplication(jvm.inheritErrors().start(), now);
    }

    /** Returns the measurements in the order of the table's columns. Memory and threads are measured after the given pause. */
    double[] measure(Duration settle) throws Exception {
        BufferedReader output = process.process().inputReader(StandardCharsets.UTF_8);
        String port = await(output, PORT);
        double startedSeconds = Double.parseDouble(await(output, STARTED));
        double beans = Double.parseDouble(await(output, BEANS));
        try (InputStream response =
                URI.create("http://127.0.0.1:" + port + "/").toURL().openStream()) {
            response.readAllBytes();
        }
        long answered = System.nanoTime() - startNanos;
        Duration cpu = process.process().info().totalCpuDuration().orElse(Duration.ZERO);
        Thread.sleep(settle.toMillis());
        jcmd("GC.run");
        jcmd("GC.run");
        String counters = jcmd("PerfCounter.print");
        return new double[] {
            startedSeconds * 1000,
            TimeUnit.NANOSECONDS.toMillis(answered),
            sum(counters, "sun.gc.generation.*.space.*.used") / 1024,
            sum(counters, "sun.gc.metaspace.used") / 1024,
            sum(counters, "java.threads.live"),
            sum(counters, "java.cls.(loaded|sharedLoaded)Classes"),
            beans,
            cpu.toMillis()
        };
    }

    private static String await(BufferedReader output, Pattern pattern) throws IOException {
        StringBuilder seen = new StringBuilder();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            seen.append(line).append('\n');
            Matcher matcher = pattern.matcher(line);
            if (matcher.find()) {
                return matcher.group(1);
            }
        }
        throw new IllegalStateException("The application did not start:\n" + seen);
    }

    private String jcmd(String command) throws IOException, InterruptedException {
        Process jcmd = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(), "" + process.pid(), command)
                .redirectErrorStream(true)
                .start();
        String answer = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        jcmd.waitFor();
        return answer;
    }

    /** Adds the performance counters whose names match the pattern. */
    private static double sum(String counters, String name) {
        return COUNTER.matcher(counters)
                .results()
                .filter(found -> found.group(1).matches(name))
                .mapToDouble(found -> Double.parseDouble(found.group(2)))
                .reduce(Double::sum)
                .orElseThrow(() -> new IllegalStateException("There is no " + name + " among: " + counters));
    }

    @Override
    public void close() {
        process.stop(Duration.ofMinutes(1));
    }
}
