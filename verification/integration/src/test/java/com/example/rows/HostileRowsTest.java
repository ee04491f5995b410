package com.example.rows;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.node.Engine;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.ClassUtils;

/**
 * Attacks an application through its task table, with Tomcat, Spring Security, Hibernate and JDBC drivers on the class path. The
 * application is outside <code>org.hatask</code>, so that only its own package is allowed.
 */
@Timeout(300)
class HostileRowsTest {

    static class Gateway {
        private final String apiKey = String.join("-", "api", "key");
    }

    static class Declined extends RuntimeException {
        final HttpStatus status;
        private final Object source;

        Declined(Object source) {
            super("declined");
            this.status = HttpStatus.PAYMENT_REQUIRED;
            this.source = source;
        }
    }

    static class Orders {
        private final Gateway gateway;

        Orders(Gateway gateway) {
            this.gateway = gateway;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void place(Map<String, Object> order) {
            throw new Declined(gateway);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        public void resume() {
            TaskContext.current().checkpoint(Object.class);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application {

        @Bean
        Gateway gateway() {
            return new Gateway();
        }

        @Bean
        Orders orders(Gateway gateway) {
            return new Orders(gateway);
        }
    }

    private static final TaskDefinition PLACE = Tasks.of(Orders.class, "place");

    private static TestNodes nodes;
    private static TaskCodec codec;
    private static HaTasks tasks;
    private static JdbcTemplate jdbc;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                        Application.class,
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=jdbc:h2:mem:hostile-rows;DB_CLOSE_DELAY=-1",
                        "ha.task-store.type=jdbc")
                .startAll("n1");
        codec = nodes.bean("n1", Engine.class).codec();
        tasks = nodes.bean("n1", HaTasks.class);
        jdbc = nodes.bean("n1", JdbcTemplate.class);
    }

    @AfterAll
    static void stop() throws IOException {
        nodes.close();
    }

    @Test
    void aRowThatNamesAForeignClassIsUnreadable() {
        String opener = error("{'.type':'org.apache.catalina.connector.ClientAbortException','.with':['m']}");
        String tree =
                "{'.type':'tools.jackson.databind.JsonNode','.value':[{'.type':'org.apache.catalina.connector.Connector'}]}";

        assertUnreadable(
                "[{'.type':'org.apache.tomcat.util.descriptor.web.ErrorPage'}]", "neither in the task's signature");
        assertUnreadable("[" + opener + "," + tree + "]", "neither in the task's signature");
    }

    @Test
    void aRowWithSharedListsInASetIsUnreadable() {
        assertUnreadable(sharedListsInASet(3), "too long to hash");
    }

    @Test
    void aCheckpointWithSharedListsInASetIsUnreadable() {
        String id = tasks.prepare("orders.resume")
                .startAfter(Duration.ofDays(1))
                .submit()
                .id();
        String checkpoint = "[" + sharedListsInASet(1).replace('\'', '"') + "]";
        jdbc.update(
                "INSERT INTO ha_task_checkpoint (cluster, id, content, children) SELECT cluster, id, ?, 0 FROM ha_task WHERE id = ?",
                checkpoint,
                id);
        // Only a task that was claimed before reads its checkpoint.
        jdbc.update("UPDATE ha_task SET due_at = submitted_at, claim_no = 1 WHERE id = ?", id);

        DurableTask waiting = await().atMost(TestNodes.TIMEOUT)
                .until(() -> tasks.find(id).orElseThrow(), task -> task.error() != null);

        assertThat(waiting.attempts()).isZero();
        assertThat(waiting.error()).contains("too long to hash");
    }

    /** @param depth the number of JSON arrays and objects that enclose the set; the reference numbers depend on this depth */
    private static String sharedListsInASet(int depth) {
        String lists = "[]";
        for (int level = 60; level > 0; level--) {
            lists = "[" + lists + ",{'.ref':" + (depth + 2 + level) + "}]";
        }
        return "{'.type':'java.util.HashSet','.value':[" + lists + "]}";
    }

    private static void assertUnreadable(String value, String reason) {
        String id = tasks.prepare("orders.place", Map.of())
                .startAfter(Duration.ofDays(1))
                .submit()
                .id();
        jdbc.update("UPDATE ha_task SET arguments = ?, due_at = submitted_at WHERE id = ?", arguments(value), id);

        await().atMost(TestNodes.TIMEOUT)
                .until(() -> tasks.find(id).orElseThrow().error() != null);
        assertThat(jdbc.queryForObject("SELECT failure FROM ha_task WHERE id = ?", String.class, id))
                .contains(reason);
    }

    @Test
    void aStoredFailureHoldsNoBean() {
        String id = tasks.prepare("orders.place", Map.of()).submit().id();

        assertThatThrownBy(() -> tasks.result(id, Void.class).get(30, TimeUnit.SECONDS))
                .cause()
                .isInstanceOfSatisfying(Declined.class, declined -> {
                    assertThat(declined.status).isEqualTo(HttpStatus.PAYMENT_REQUIRED);
                    assertThat(declined.source).isNull();
                });
        assertThat(jdbc.queryForList(
                        "SELECT failure FROM ha_task WHERE id = ? UNION ALL SELECT failure FROM ha_task_history WHERE id = ?",
                        String.class,
                        id,
                        id))
                .singleElement()
                .asString()
                .contains("declined")
                .doesNotContain("api-key");
    }

    @Proof
    @Test
    void aStoredExceptionDoesNotWidenTheSetOfAllowedClasses() throws IOException {
        List<String> classes = classPath();
        Map<String, List<String>> errorsByPackage = classes.stream()
                .filter(HostileRowsTest::isException)
                .collect(Collectors.groupingBy(ClassUtils::getPackageName));
        Set<String> alone = new TreeSet<>();
        Set<String> afterExceptions = new TreeSet<>();
        Set<String> insideException = new TreeSet<>();

        for (String name : classes) {
            List<String> errors = errorsByPackage.getOrDefault(ClassUtils.getPackageName(name), List.of());
            String opener = errors.isEmpty() || !isAccepted(error(exception(errors.get(0))))
                    ? "null"
                    : error(exception(errors.get(0)));
            String value = "{'.type':'" + name + "'}";
            if (!isRefusedForItsClass(value)) {
                alone.add(name);
            }
            if (!isRefusedForItsClass("[" + opener + "," + value + "]")) {
                afterExceptions.add(name);
            }
            // This exception has a field of the type Object.
            if (!isRefusedForItsClass(
                    error("{'.type':'org.hibernate.UnresolvableObjectException','.with':['m'],'identifier':" + value
                            + "}"))) {
                insideException.add(name);
            }
        }

        assertThat(classes).hasSizeGreaterThan(20_000);
        assertThat(alone)
                .containsExactly(
                        "com.baomidou.mybatisplus.extension.plugins.pagination.Page",
                        "com.baomidou.mybatisplus.extension.plugins.pagination.PageDTO",
                        "com.fasterxml.jackson.databind.JsonNode",
                        "com.github.pagehelper.Page",
                        "org.springframework.core.io.ByteArrayResource",
                        "org.springframework.util.LinkedCaseInsensitiveMap",
                        "tools.jackson.databind.JsonNode");
        assertThat(afterExceptions).isEqualTo(alone);
        assertThat(insideException)
                .contains("org.springframework.http.ProblemDetail")
                .hasSizeLessThan(50);
    }

    @Proof
    @Test
    void aFieldOfALibraryExceptionCannotCreateAnObjectOfAnotherLibraryClass() throws Exception {
        Set<String> created = new TreeSet<>();
        int tried = 0;
        for (String name :
                classPath().stream().filter(HostileRowsTest::isException).toList()) {
            for (Field field : ClassUtils.forName(name, null).getDeclaredFields()) {
                Class<?> type = field.getType();
                boolean isForeignObject = type.getClassLoader() == getClass().getClassLoader()
                        && !Throwable.class.isAssignableFrom(type)
                        && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
                if (isForeignObject && isAccepted(error(exception(name)))) {
                    tried++;
                    if (isAccepted(error("{'.type':'" + name + "','.with':['m'],'" + field.getName() + "':{}}"))) {
                        created.add(type.getName());
                    }
                }
            }
        }

        assertThat(tried).isGreaterThan(50);
        assertThat(created)
                .isSubsetOf(
                        "org.springframework.http.HttpHeaders",
                        "org.springframework.http.HttpMethod",
                        "org.springframework.http.MediaType",
                        "org.springframework.http.ProblemDetail",
                        "org.springframework.util.MultiValueMap");
    }

    /** Returns the names of all classes in the jars of libraries. */
    private static List<String> classPath() throws IOException {
        List<String> names = new ArrayList<>();
        for (String root : List.of("org", "com", "io", "jakarta", "net", "tools", "reactor", "ch")) {
            for (Resource each :
                    new PathMatchingResourcePatternResolver().getResources("classpath*:" + root + "/**/*.class")) {
                String url = each.getURL().toString();
                if (url.contains("!/") && !url.endsWith("-info.class")) {
                    names.add(url.substring(url.indexOf("!/") + 2, url.length() - ".class".length())
                            .replace('/', '.'));
                }
            }
        }
        return names;
    }

    private static boolean isException(String name) {
        try {
            return name.endsWith("Exception") && ClassUtils.forName(name, null).getDeclaredFields() != null;
        } catch (ClassNotFoundException | LinkageError e) {
            return false;
        }
    }

    private static boolean isAccepted(String value) {
        return refusal(value).isEmpty();
    }

    private static boolean isRefusedForItsClass(String value) {
        String refusal = refusal(value);
        return refusal.contains("neither in the task's signature")
                || refusal.contains("not allowed because it is internal to a library")
                || refusal.contains("not on the class path of this node");
    }

    private static String refusal(String value) {
        try {
            codec.readStoredArguments(PLACE, arguments(value));
            return "";
        } catch (CodecException e) {
            return e.getMessage();
        }
    }

    private static String exception(String name) {
        return "{'.type':'" + name + "','.with':['m']}";
    }

    /** Wraps the cause in a JDK error, because any exception class is allowed as the cause of a JDK exception. */
    private static String error(String cause) {
        return "{'.type':'java.lang.Error','.with':['m'],'.cause':" + cause + "}";
    }

    private static String arguments(String value) {
        return ("[{'.type':'java.util.HashMap','.value':['key'," + value + "]}]").replace('\'', '"');
    }
}
