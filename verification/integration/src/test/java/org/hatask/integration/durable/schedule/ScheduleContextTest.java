package org.hatask.integration.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.micrometer.context.ContextRegistry;
import io.micrometer.context.integration.Slf4jThreadLocalAccessor;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests which thread-local values of a put reach the runs of its schedule. */
@HaClusterTest(nodes = 1, classes = ScheduleContextTest.Application.class)
@Timeout(120)
@TasksInH2
class ScheduleContextTest {

    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static final ThreadLocal<String> LANGUAGE = new ThreadLocal<>();
    private static final Queue<String> SEEN = new ConcurrentLinkedQueue<>();

    private static HaSchedules schedules;
    private static DataSource dataSource;

    static class Reports {

        @HaTask(name = "report", delivery = Delivery.DURABLE)
        public void report() {
            SEEN.add(TENANT.get() + " in " + LANGUAGE.get() + ", request " + MDC.get("request") + ", user "
                    + SecurityContextHolder.getContext().getAuthentication());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Reports.class)
    static class Application {}

    @BeforeAll
    static void start(HaTestCluster cluster) {
        schedules = cluster.master().bean(HaSchedules.class);
        dataSource = cluster.master().bean(DataSource.class);
        ContextRegistry.getInstance()
                .registerThreadLocalAccessor("tenant", TENANT)
                .registerThreadLocalAccessor("language", LANGUAGE)
                .registerThreadLocalAccessor(new Slf4jThreadLocalAccessor());
    }

    @AfterAll
    static void removeAccessors() {
        ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
        ContextRegistry.getInstance().removeThreadLocalAccessor("language");
        ContextRegistry.getInstance().removeThreadLocalAccessor(Slf4jThreadLocalAccessor.KEY);
    }

    @AfterEach
    void endRequest() {
        TENANT.remove();
        LANGUAGE.remove();
        MDC.clear();
        SecurityContextHolder.clearContext();
    }

    private static void put(String id) {
        schedules.put("report", id, Timing.fixedRate(Duration.ofDays(1)));
    }

    private static String run(String id) {
        schedules.runNow("report", id, null);
        await().until(() -> !SEEN.isEmpty());
        return SEEN.remove();
    }

    @Test
    void aRunGetsOnlyTheRegisteredValuesOfThePut() {
        TENANT.set("ash");
        MDC.put("request", "r1");
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "ROLE_USER"));
        put("request");

        TENANT.set("the operator's tenant");

        assertThat(run("request")).isEqualTo("ash in null, request null, user null");
    }

    @Test
    void aPutKeepsTheStoredValuesThatItsThreadLacks() {
        TENANT.set("ash");
        put("startup");
        endRequest();

        MDC.put("request", "startup");
        put("startup");
        LANGUAGE.set("en");
        put("startup");

        assertThat(run("startup")).startsWith("ash in en,");
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "joined", "read-only"})
    void theIdOfAnotherTenantIsRefused(String transaction) {
        TENANT.set("ash");
        put(transaction);
        TENANT.set("birch");
        Runnable refused = () -> assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> schedules.put("report", transaction, Timing.fixedRate(Duration.ofDays(2))))
                .withMessageContainingAll("'tenant' differs", "remove(")
                .withMessageNotContaining("ash");
        TransactionTemplate template = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        template.setReadOnly(transaction.equals("read-only"));

        if (transaction.equals("none")) {
            refused.run();
        } else {
            template.executeWithoutResult(_ -> refused.run());
        }

        assertThat(schedules.find("report", transaction).orElseThrow().timings())
                .containsExactly(Timing.fixedRate(Duration.ofDays(1)));
        assertThat(run(transaction)).startsWith("ash in null,");
    }

    @Test
    void oneTransactionCanMoveAScheduleToAnotherTenant() {
        TENANT.set("ash");
        put("moved");
        TENANT.set("birch");

        new TransactionTemplate(new DataSourceTransactionManager(dataSource)).executeWithoutResult(_ -> {
            schedules.remove("report", "moved");
            put("moved");
            TENANT.set("ash");
            assertThatExceptionOfType(HaTaskRejectedException.class).isThrownBy(() -> put("moved"));
        });

        assertThat(run("moved")).startsWith("birch in null,");
    }

    @Test
    void aPutThatIsStoredAfterTheCommitHasTheValuesOfItsCall() {
        TransactionTemplate readOnly = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        readOnly.setReadOnly(true);

        readOnly.executeWithoutResult(status -> {
            TENANT.set("ash");
            put("deferred");
            TENANT.set("birch");
        });

        assertThat(run("deferred")).startsWith("ash in null,");
    }
}
