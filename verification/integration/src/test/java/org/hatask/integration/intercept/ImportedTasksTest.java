package org.hatask.integration.intercept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.printing.Printer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.ImportHaTasks;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.EachGeneration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import reactor.core.publisher.Mono;

/** Tests the direct calls of a client, which starts before the two nodes of the executing application. */
@EachGeneration
@ExtendWith(OutputCaptureExtension.class)
class ImportedTasksTest {

    private static final MemoryServer SERVER = new MemoryServer();
    private static final MemoryNetwork NETWORK = new MemoryNetwork();
    private static final List<ConfigurableApplicationContext> NODES = new ArrayList<>();
    private static final Queue<String> RUNS = new ConcurrentLinkedQueue<>();

    private static ConfigurableApplicationContext api;
    private static Printer printer;

    interface Sized<T> {
        @HaTask(name = "size")
        int size(T value);
    }

    interface Pages extends Sized<String> {
        default int total(String... texts) {
            return List.of(texts).stream().mapToInt(this::size).sum();
        }
    }

    interface Counter extends Sized<String> {
        @HaTask(name = "missing")
        void missing();
    }

    @EnableMethodSecurity
    @ImportHaTasks({Printer.class, Pages.class, Counter.class})
    static class Api {}

    /** Has no method security. */
    static class Worker implements Printer, Pages {

        private final HaCluster cluster;

        Worker(HaCluster cluster) {
            this.cluster = cluster;
        }

        @Override
        public String print(String heading, String text) throws IOException {
            if (text.isEmpty()) {
                throw new IOException("paper jam");
            }
            return heading + ": " + text;
        }

        @Override
        public CompletableFuture<String> printLater(String title) {
            return CompletableFuture.completedFuture("later " + title);
        }

        @Override
        public Mono<String> printReactively(String title) {
            RUNS.add(title);
            return Mono.just("reactive " + title);
        }

        @Override
        public Object echo(Object value) {
            return value;
        }

        @Override
        public String printFor(String owner) {
            RUNS.add(owner);
            return SecurityContextHolder.getContext().getAuthentication().getName();
        }

        @Override
        public void flush() {
            RUNS.add(cluster.self().id());
        }

        @Override
        public String master() {
            return cluster.self().id();
        }

        @Override
        public int size(String value) {
            return value.length();
        }
    }

    @BeforeAll
    static void startNodes() {
        api = start("api", Api.class);
        printer = api.getBean(Printer.class);
        start("w1", Worker.class);
        await().until(() -> api.getBean(HaCluster.class).master().isPresent());
        start("w2", Worker.class);
        await().until(() -> NODES.stream().allMatch(node -> members(node).size() == 3));
    }

    private static ConfigurableApplicationContext start(String id, Class<?> application) {
        ConfigurableApplicationContext node = new SpringApplicationBuilder(EngineAlone.Application.class, application)
                .web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF)
                .initializers(context -> {
                    context.getBeanFactory().registerSingleton("server", SERVER);
                    context.getBeanFactory().registerSingleton("network", NETWORK);
                })
                .properties("ha.cluster=printing", "ha.node.id=" + id, "spring.application.version=7")
                .run();
        NODES.add(node);
        return node;
    }

    private static List<Node> members(ConfigurableApplicationContext node) {
        return node.getBean(ClusterParts.class).state().view().members();
    }

    @AfterEach
    void reset() {
        SecurityContextHolder.clearContext();
        RUNS.clear();
    }

    @AfterAll
    static void stopNodes() {
        NODES.forEach(ConfigurableApplicationContext::close);
    }

    @Test
    void aWorkerSeesAMemberWithoutTasksAndVersion() {
        assertThat(members(NODES.getLast()))
                .filteredOn(Node::isClient)
                .singleElement()
                .satisfies(client -> {
                    assertThat(client.id()).isEqualTo("api");
                    assertThat(client.version()).isNull();
                    assertThat(client.slots()).isEmpty();
                    assertThat(new String(RecordCodec.writeMember(client, null), StandardCharsets.UTF_8))
                            .contains("\"tasks\":{}")
                            .doesNotContain("client");
                });
    }

    @Test
    void theFirstWorkerIsMasterAlthoughTheClientIsOlder() {
        assertThat(printer.master()).isEqualTo("w1");
    }

    @Test
    void aCallReturnsTheResultOrThrowsTheExceptionAlthoughTheParametersHaveOtherNames() throws IOException {
        assertThat(printer.print("title", "body")).isEqualTo("title: body");
        assertThatThrownBy(() -> printer.print("title", ""))
                .isInstanceOf(IOException.class)
                .hasMessage("paper jam");
    }

    @Test
    void aFutureGetsTheResultAndAMonoCallsAtItsSubscription() {
        assertThat(printer.printLater("a").join()).isEqualTo("later a");

        Mono<String> result = printer.printReactively("b");
        assertThat(RUNS).isEmpty();
        assertThat(result.block()).isEqualTo("reactive b");
    }

    @Test
    void theWorkerAllowsTheClassesInThePackageOfTheInterface() {
        assertThat(printer.echo(new Printer.Stamp("paid"))).isEqualTo(new Printer.Stamp("paid"));
    }

    @Test
    void aCallToAllNodesReachesEachWorkerWithoutAWarning(CapturedOutput output) {
        printer.flush();
        NODES.getLast().getBean(Printer.class).flush();

        assertThat(RUNS).containsExactlyInAnyOrder("w1", "w2", "w1", "w2");
        assertThat(output).doesNotContain("have no such task");
    }

    @Test
    void theClientChecksMethodSecurityBeforeItSendsTheCallWithItsUser() {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "ROLE_USER"));

        assertThatThrownBy(() -> printer.printFor("bob")).isInstanceOf(AccessDeniedException.class);
        assertThat(printer.printFor("ann")).isEqualTo("ann");
        assertThat(RUNS).containsExactly("ann");
    }

    @Test
    void aDefaultMethodRunsInTheClientAndTwoImportsShareAnInheritedTask() {
        assertThat(api.getBean(Pages.class).total("a", "bc")).isEqualTo(3);
        assertThat(api.getBean(Counter.class).size("abcd")).isEqualTo(4);
    }

    @Test
    void aTaskThatTheWorkersLackIsRejected() {
        assertThatThrownBy(api.getBean(Counter.class)::missing)
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContainingAll("w1 has no such task", "the interface that this client imports");
    }

    @Test
    void theBeanAnswersTheMethodsOfObject() {
        assertThat(List.of(printer, api.getBean(Pages.class), api.getBean(Counter.class)))
                .doesNotHaveDuplicates()
                .allSatisfy(bean ->
                        assertThat(bean).hasSameHashCodeAs(bean).asString().contains("haImport:"));
    }
}
