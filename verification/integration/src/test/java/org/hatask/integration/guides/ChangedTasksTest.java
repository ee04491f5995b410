package org.hatask.integration.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.awaitility.core.ThrowingRunnable;
import org.hatask.HaSchedules;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.TestNodes;
import org.hatask.internal.durable.TaskManager;
import org.hatask.spi.TaskMigration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ClassPathResource;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ReflectionUtils;

/** Runs the table of the guide "Change a task" with the versions in the resource folder {@code changed-tasks}. */
@TasksInH2
@HaClusterTest(nodes = 0, classes = ChangedTasksTest.Application.class)
@Timeout(300)
@Extended
class ChangedTasksTest {

    private static final List<String> LOG = new CopyOnWriteArrayList<>();

    @TempDir
    private static Path classes;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

        @Bean
        static BeanFactoryPostProcessor version(Environment environment) throws Exception {
            URL folder = classes.resolve(environment.getRequiredProperty("shop.version"))
                    .toUri()
                    .toURL();
            ClassLoader loader = new URLClassLoader(new URL[] {folder}, Application.class.getClassLoader());
            RootBeanDefinition shop = new RootBeanDefinition(loader.loadClass("com.example.changed.Shop"));
            shop.getConstructorArgumentValues().addIndexedArgumentValue(0, (Consumer<String>) LOG::add);
            return beans -> {
                beans.setBeanClassLoader(loader);
                ((BeanDefinitionRegistry) beans).registerBeanDefinition("shop", shop);
            };
        }

        @Bean
        @Profile("removal")
        TaskMigration removal() {
            return (task, kind, stored) -> {
                stored.values().forEach(refund -> ((Map<?, ?>) refund).remove("cents"));
                return stored;
            };
        }

        @Bean
        @Profile("migration")
        TaskMigration migration() {
            return (task, kind, stored) -> {
                switch (task) {
                    case "shop.renamedConstant" -> stored.replace("size", "BIG", "LARGE");
                    case "shop.addedPrimitive" -> stored.putIfAbsent("copies", 1);
                    case "shop.removedParameter" -> stored.remove("copies");
                    case "shop.fields" -> ((Map<?, ?>) stored.get("note")).remove("author");
                    case "shop.types" -> {
                        stored.put("total", BigDecimal.valueOf((Double) stored.get("total")));
                        stored.put("tags", new LinkedHashSet<>((List<?>) stored.get("tags")));
                    }
                    default ->
                        stored.replaceAll((name, value) ->
                                value instanceof Map<?, ?> price ? Map.of("amount", price.get("cents")) : value);
                }
                return stored;
            };
        }
    }

    @Test
    void storedTasksSurviveEveryChangeOfTheGuide(HaTestCluster cluster) throws IOException {
        compile("old");
        compile("new");
        HaTestNode old = cluster.add("old", "shop.version=old", "spring.application.version=1.0");
        List<String> checkpoints = storeTasks(old);
        HaTestNode updated = startNewVersionBeside(old, cluster);
        // These tasks are paused, so only the sample can find them.
        eventually(() -> assertThat(Operator.read(updated.context(), "status").toString())
                .contains("Node new cannot read the waiting task shop.renamedConstant", "price.amount")
                .contains("Node new cannot read the schedule shop.scheduled 'daily'")
                .doesNotContain("task shop.reordered", "task shop.widened"));

        cluster.stop("old");
        TaskOperator operator = TaskOperator.at(updated);
        updated.bean(TaskManager.class).reads().paused().forEach(operator::resume);
        checkpoints.forEach(operator::retry);
        awaitLog(
                "reordered 1 to 2",
                "renamedParameter a",
                "addedParameter null a",
                "renamedClass Customer[name=ann]",
                "widened 3",
                "checkpoint Customer[name=ann]");
        eventually(() -> assertThat(Operator.read(updated.context(), "durable")
                        .get("unrunnable")
                        .findValuesAsText("task"))
                .containsExactly(
                        "shop.addedPrimitive",
                        "shop.checkpoint",
                        "shop.fields",
                        "shop.oldName",
                        "shop.refund",
                        "shop.removedParameter",
                        "shop.renamedConstant",
                        "shop.scheduled",
                        "shop.sum",
                        "shop.types"));
        operator.resume("shop.ship"); // Refreshes the status.
        assertThat(Operator.read(updated.context(), "status").toString())
                .contains("shop.oldName", "price.amount", "TaskMigration");

        awaitUnreadable(operator, checkpoints.get(1));
        assertThat(operator.attempts(checkpoints.get(1))).hasSize(1);
        operator.command("durable", "restart", "id=" + checkpoints.get(1));
        awaitLog("checkpoint null");

        cluster.add(
                "migrating", "shop.version=new", "spring.application.version=2.0", "spring.profiles.active=migration");
        eventually(() -> assertThat(LOG).containsSubsequence("newName 1999", "newName 2000"));
        awaitLog(
                "newName 1999",
                "newName 2000",
                "renamedConstant LARGE",
                "addedPrimitive 1",
                "removedParameter a",
                "fields Address[city=Rome, zip=null] Note[text=hi]",
                "types 1.5 [a]",
                "checkpoint Price[amount=5]",
                "sum [Price[amount=6]]",
                "refund [Price[amount=7]]",
                "scheduled Price[amount=8]");
        assertThat(Operator.read(updated.context(), "durable").get("unrunnable"))
                .isEmpty();
    }

    @Test
    void onlyAMigrationDropsAFieldAlsoUnderAHigherVersion(HaTestCluster cluster) throws IOException {
        compile("with-field");
        compile("without-field");
        String[] withField = {"shop.version=with-field", "spring.application.version=2.0"};
        cluster.add("first", "shop.version=without-field", "spring.application.version=3.0");
        HaTestNode second = cluster.add("second", withField);
        assertThat(quotes(second)).containsOnly("Refund[order=a, cents=100]");

        cluster.stop("first");
        List<String> paused = List.of("shop.refund", "shop.scheduled", "shop.handler");
        List<String> failed = storeTasksWithField(second, paused);
        cluster.stop("second");
        HaTestNode reverted = cluster.add("reverted", "shop.version=without-field", "spring.application.version=3.0");
        paused.forEach(TaskOperator.at(reverted)::resume);
        failed.forEach(TaskOperator.at(reverted)::retry);
        awaitLog("refund whole");
        eventually(() -> assertThat(Operator.read(reverted.context(), "durable")
                        .get("unrunnable")
                        .findValuesAsText("task"))
                .containsExactly("shop.checkpoint", "shop.handler", "shop.refund", "shop.scheduled", "shop.step"));
        assertThat(LOG).isEmpty();

        cluster.add("third", "shop.version=without-field", "spring.profiles.active=removal");
        awaitLog("refund a", "scheduled a", "checkpoint a", "step a", "handler [Refund[order=a]]");
        HaTestNode caller = cluster.add("caller", withField[0], withField[1], "ha.node.accepts-tasks=false");
        assertThat(quotes(caller)).containsOnly("Refund[order=a]");
    }

    private static List<String> quotes(HaTestNode caller) {
        Object shop = caller.context().getBean("shop");
        Object refund = ReflectionTestUtils.invokeMethod(shop, "partial");
        Method quote = ReflectionUtils.findMethod(shop.getClass(), "quote", refund.getClass());
        return Stream.generate(() -> (String) ReflectionUtils.invokeMethod(quote, shop, refund))
                .limit(24)
                .toList();
    }

    /** Returns the ids of the failed tasks that have saved the field. */
    private static List<String> storeTasksWithField(HaTestNode node, List<String> paused) {
        HaTasks tasks = node.bean(HaTasks.class);
        Object shop = node.context().getBean("shop");
        paused.forEach(node.bean(TaskManager.class).commands()::pause);
        ReflectionTestUtils.invokeMethod(shop, "submit", node.bean(HaSchedules.class));
        TaskOperator.at(node).command("schedules", "run", "task=shop.scheduled", "id=daily");
        tasks.prepare("shop.charge", ReflectionTestUtils.<Object>invokeMethod(shop, "partial"))
                .submit();
        List<String> ids = Stream.of("shop.checkpoint", "shop.step")
                .map(name -> tasks.prepare(name).submit().id())
                .toList();
        eventually(() ->
                assertThat(ids).allMatch(id -> tasks.find(id).orElseThrow().state() == TaskState.FAILED));
        eventually(() -> assertThat(node.bean(TaskManager.class).reads().dueCounts())
                .containsKeys("shop.handler", "shop.scheduled"));
        return ids;
    }

    /** Stores the values of the old version, and returns the ids of the failed tasks that have a checkpoint. */
    private static List<String> storeTasks(HaTestNode old) {
        TaskManager manager = old.bean(TaskManager.class);
        HaTasks tasks = old.bean(HaTasks.class);
        Set<String> running = Set.of("shop.checkpoint", "shop.batch", "shop.quote", "shop.charge");
        manager.reads().ownNames().stream()
                .filter(name -> !running.contains(name))
                .forEach(manager.commands()::pause);
        ReflectionTestUtils.invokeMethod(old.context().getBean("shop"), "submit", old.bean(HaSchedules.class));
        TaskOperator.at(old).command("schedules", "run", "task=shop.scheduled", "id=daily");
        List<String> ids = Stream.of(false, true, true)
                .map(ofPrice ->
                        tasks.prepare("shop.checkpoint", ofPrice).submit().id())
                .toList();
        eventually(() ->
                assertThat(ids).allMatch(id -> tasks.find(id).orElseThrow().state() == TaskState.FAILED));
        eventually(() ->
                assertThat(manager.reads().dueCounts()).containsKeys("shop.sum", "shop.refund", "shop.scheduled"));
        return ids;
    }

    private static HaTestNode startNewVersionBeside(HaTestNode old, HaTestCluster cluster) {
        ReflectionTestUtils.invokeMethod(
                cluster.add("canary", "shop.version=new", "spring.application.version=2.0")
                        .context()
                        .getBean("shop"),
                "submit");
        // The stop makes the old node claim the new values first.
        cluster.stop("canary");
        TaskOperator.at(old).resume("shop.ship");
        eventually(() -> assertThat(old.bean(TaskManager.class).reads().unrunnable())
                .anyMatch(tasks -> tasks.task().equals("shop.ship")));
        HaTestNode updated = cluster.add("new", "shop.version=new", "spring.application.version=2.0");
        eventually(() -> assertThat(LOG)
                .isEqualTo(IntStream.range(0, 9).mapToObj(i -> "ship " + i).toList()));
        LOG.clear();
        return updated;
    }

    private static void awaitUnreadable(TaskOperator operator, String id) {
        eventually(() -> assertThat(operator.detail("durable", id)
                        .get("task")
                        .get("unreadable")
                        .asBoolean())
                .isTrue());
    }

    private static void awaitLog(String... lines) {
        eventually(() -> assertThat(LOG).containsExactlyInAnyOrder(lines));
        LOG.removeAll(List.of(lines));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TestNodes.TIMEOUT).untilAsserted(assertion);
    }

    private static void compile(String version) throws IOException {
        Path folder = Files.createDirectory(classes.resolve(version));
        Path source = Files.write(
                folder.resolve("Shop.java"),
                new ClassPathResource("changed-tasks/" + version + "/Shop.java").getContentAsByteArray());
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-parameters", "-proc:none", "-d", folder.toString(), source.toString()))
                .isZero();
    }
}
