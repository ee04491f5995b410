package org.hatask.integration.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ReflectionUtils;

/** Replaces a node hundreds of times under new names, and searches the memory of a long-lived node for the old ones. */
@Proof
@HaClusterTest(
        classes = ThrowawayNamesTest.Application.class,
        nodes = 1,
        properties = "ha.groups.accounts.partitions=" + ThrowawayNamesTest.PARTITIONS)
@Timeout(1800)
@TasksInH2
class ThrowawayNamesTest {

    static final int PARTITIONS = 4;

    private static final int GENERATIONS = Integer.getInteger("generations", 300);

    /** More than the length of every history. */
    private static final int REMEMBERED = 110;

    static class Work {

        @HaTask(role = Role.WORKER)
        public String price() {
            return "priced";
        }

        @HaTask(role = Role.MASTER, group = "accounts")
        public void book(@TaskKey String account) {}

        @HaTask
        @Scheduled(cron = "0 0 3 29 2 *")
        public void close() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    static class Application {

        @Bean
        Work work() {
            return new Work();
        }
    }

    @Test
    void aLongLivedNodeForgetsOldNamesAndIncarnations(HaTestCluster cluster) {
        HaTestNode survivor = cluster.node("n1");
        Map<String, String> oldNames = new TreeMap<>();
        for (int number = 0; number < GENERATIONS; number++) {
            String id = "pod-%04d".formatted(number);
            String incarnation = cluster.add(id).bean(HaCluster.class).self().incarnation();
            if (number < GENERATIONS - REMEMBERED) {
                oldNames.put(id, incarnation);
            }
            survivor.bean(Work.class).price();
            survivor.bean(Work.class).book(id.substring(4));
            if (number % 2 == 0) {
                cluster.kill(id);
            } else {
                cluster.stop(id);
            }
        }

        await().ignoreException(ConcurrentModificationException.class).untilAsserted(() -> {
            assertThat(survivor.bean(TaskStore.class).workers().ids()).hasSize(1);
            Map<String, String> texts = reachableTexts(survivor);
            assertThat(texts).containsKeys("pod-%04d".formatted(GENERATIONS - 1), "ha-task-n1");
            texts.keySet()
                    .removeIf(text -> oldNames.entrySet().stream()
                            .noneMatch(old -> text.contains(old.getKey()) || text.contains(old.getValue())));
            // A partition keeps the cause of its current epoch, however old the epoch is.
            assertThat(texts).hasSizeLessThanOrEqualTo(PARTITIONS);
            assertThat(texts.values()).allMatch(path -> path.endsWith(".changes.cause"));
        });
    }

    private record Reference(Object target, String path) {}

    /** Returns the strings that the engine's beans refer to, directly or indirectly, each with the path to the string. */
    private static Map<String, String> reachableTexts(HaTestNode node) {
        Deque<Reference> open = new ArrayDeque<>();
        node.context().getBeansOfType(Object.class).forEach((name, bean) -> open.add(new Reference(bean, name)));
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Map<String, String> texts = new TreeMap<>();
        while (!open.isEmpty()) {
            Reference next = open.remove();
            if (next.target() instanceof String text) {
                texts.putIfAbsent(text, next.path());
            } else if (seen.add(next.target())) {
                elements(next.target())
                        .filter(Objects::nonNull)
                        .forEach(element -> open.add(new Reference(element, next.path())));
                if (next.target().getClass().getName().matches("org\\.hatask\\.(internal|spi)\\..*")) {
                    ReflectionUtils.doWithFields(
                            next.target().getClass(), field -> follow(next, field, open), ThrowawayNamesTest::isOwn);
                }
            }
        }
        return texts;
    }

    private static boolean isOwn(Field field) {
        return !Modifier.isStatic(field.getModifiers())
                && field.getDeclaringClass().getName().startsWith("org.hatask.");
    }

    private static void follow(Reference from, Field field, Deque<Reference> open) {
        ReflectionUtils.makeAccessible(field);
        Object value = ReflectionUtils.getField(field, from.target());
        if (value != null) {
            open.add(new Reference(value, from.path() + "." + field.getName()));
        }
    }

    private static Stream<?> elements(Object container) {
        if (container instanceof Map<?, ?> map) {
            return Stream.concat(map.keySet().stream(), map.values().stream());
        } else if (container instanceof Collection<?> collection) {
            return collection.stream();
        } else if (container instanceof CircuitBreakerRegistry registry) {
            return registry.getAllCircuitBreakers().stream().map(CircuitBreaker::getName);
        } else if (container instanceof AtomicReference<?> reference) {
            return Stream.of(reference.get());
        }
        return Stream.empty();
    }
}
