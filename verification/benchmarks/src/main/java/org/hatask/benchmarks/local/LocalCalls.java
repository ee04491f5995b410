package org.hatask.benchmarks.local;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.support.process.FreePorts;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;
import org.springframework.util.FileSystemUtils;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.ObjectMapper;

/**
 * JMH benchmarks that compare local task calls with plain proxied calls. One benchmark also copies its argument and result. The
 * cluster has a single node with all default features enabled.
 */
@State(Scope.Benchmark)
public class LocalCalls {

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(WorkService.class)
    static class Application {}

    /** Must be public, because Spring creates a proxy. */
    @Component("service")
    public static class WorkService {

        @HaTask
        public String work(String text, int number) {
            return text;
        }

        @HaTask
        public Order price(Order order) {
            return order;
        }

        @HaTask
        public int count(List<Line> lines) {
            return lines.size();
        }

        @HaTask
        public CompletableFuture<String> workLater(String text, int number) {
            return CompletableFuture.completedFuture(text);
        }
    }

    /** The list makes this record mutable, so calls must copy the record. */
    public record Order(String id, BigDecimal total, List<String> articles) {}

    public record Line(long id, String article, int amount) {}

    /** A list of small records, in two sizes. */
    @State(Scope.Benchmark)
    public static class Lines {

        @Param({"1000", "100000"})
        public int size;

        private List<Line> list = List.of();

        @Setup(Level.Trial)
        public void fill() {
            list = IntStream.range(0, size)
                    .mapToObj(i -> new Line(i, "article " + i, i % 100))
                    .toList();
        }
    }

    private static final ObjectMapper JACKSON = new ObjectMapper();

    private static final TypeReference<List<Line>> LINES = new TypeReference<>() {};

    private static final Order ORDER = new Order("7", new BigDecimal("42.50"), new ArrayList<>(List.of("a", "b", "c")));

    private Path zooKeeperData = Path.of("");
    private ConfigurableApplicationContext context;
    private WorkService service;
    private WorkService plain;

    @Setup(Level.Trial)
    public void start() throws Exception {
        ProxyFactory proxies = new ProxyFactory(new WorkService());
        proxies.setProxyTargetClass(true);
        // The baseline is a proxy with an empty interceptor, so any additional time is the overhead of HA Task.
        proxies.addAdvice((MethodInterceptor) invocation -> invocation.proceed());
        plain = (WorkService) proxies.getProxy();

        zooKeeperData = Files.createTempDirectory("ha-benchmark-zookeeper-");
        context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.SERVLET)
                .properties(
                        "spring.application.name=benchmark",
                        "spring.main.banner-mode=off",
                        "spring.jmx.enabled=false",
                        "spring.autoconfigure.exclude=" + DataSourceAutoConfiguration.class.getName(),
                        "server.port=0",
                        "server.address=127.0.0.1",
                        "ha.node.id=benchmark",
                        "logging.level.org.hatask.internal.execute.ArgumentChanges=error",
                        "ha.zookeeper.embedded.port=" + FreePorts.one(),
                        "ha.zookeeper.embedded.data-dir=" + zooKeeperData)
                .run();
        service = context.getBean(WorkService.class);
        HaCluster cluster = context.getBean(HaCluster.class);
        while (cluster.members().isEmpty()) {
            Thread.onSpinWait();
        }
    }

    @TearDown(Level.Trial)
    public void stop() throws IOException {
        context.close();
        FileSystemUtils.deleteRecursively(zooKeeperData);
    }

    @Benchmark
    public String plain() {
        return plain.work("text", 1);
    }

    @Benchmark
    public String task() {
        return service.work("text", 1);
    }

    @Benchmark
    public Order taskWithCopies() {
        return service.price(ORDER);
    }

    @Benchmark
    public int taskWithList(Lines lines) {
        return service.count(lines.list);
    }

    @Benchmark
    public List<Line> jacksonWithList(Lines lines) throws IOException {
        return JACKSON.readValue(JACKSON.writeValueAsBytes(lines.list), LINES);
    }

    @Benchmark
    public String plainLater() {
        return plain.workLater("text", 1).join();
    }

    @Benchmark
    public String taskLater() {
        return service.workLater("text", 1).join();
    }
}
