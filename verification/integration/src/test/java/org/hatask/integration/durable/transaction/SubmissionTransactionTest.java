package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_SUPPORTS;
import static org.springframework.transaction.event.TransactionPhase.AFTER_COMMIT;
import static org.springframework.transaction.event.TransactionPhase.AFTER_COMPLETION;
import static org.springframework.transaction.event.TransactionPhase.AFTER_ROLLBACK;
import static org.springframework.transaction.event.TransactionPhase.BEFORE_COMMIT;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.Delivery;
import org.hatask.HaException;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTasks;
import org.hatask.TaskStoreException;
import org.hatask.Timing;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A submission is stored exactly when its transaction committed. Every row of {@link #rows} runs with every {@link Setup}. A submission
 * after the end of a transaction is not part of that transaction.
 */
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@ExtendWith(OutputCaptureExtension.class)
@Extended
class SubmissionTransactionTest {

    private static final String TASK = "echo";

    /** A check constraint makes the database reject a task with this argument. */
    private static final String REJECTED = "rejected";

    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    enum Manager {
        JDBC,
        JPA,
        /** Not a bean, so HA Task does not observe the start of its transactions. Reports a failed commit as STATUS_UNKNOWN. */
        UNOBSERVED
    }

    enum Setup {
        POOL("dataSource", true, Manager.values()),
        POOL_WITHOUT_AUTO_COMMIT("dataSource", false, Manager.values()),
        TRANSACTION_AWARE_PROXY("dataSource", false, Manager.JDBC, Manager.JPA),
        ROUTER("dataSource", true, Manager.JDBC, Manager.JPA),
        ROUTER_BEHIND_LAZY_PROXY("dataSource", false, Manager.JDBC, Manager.JPA),
        /** The tasks are in another database, so the store cannot join the transactions. */
        OTHER_DATABASE("taskDatabase", false, Manager.values());

        final String store;
        final boolean autoCommit;
        final List<Manager> managers;

        Setup(String store, boolean autoCommit, Manager... managers) {
            this.store = store;
            this.autoCommit = autoCommit;
            this.managers = List.of(managers);
        }
    }

    private static final EnumSet<Setup> QUICK = EnumSet.of(Setup.POOL_WITHOUT_AUTO_COMMIT, Setup.OTHER_DATABASE);

    private record Row(String name, int stored, Predicate<Scene> applies, Consumer<Scene> action) {

        Row only(Predicate<Scene> condition) {
            return new Row(name, stored, applies.and(condition), action);
        }
    }

    private static Row stored(String name, Consumer<Scene> action) {
        return new Row(name + ": stored", 1, scene -> true, action);
    }

    private static Row notStored(String name, Consumer<Scene> action) {
        return new Row(name + ": not stored", 0, scene -> true, action);
    }

    private static List<Row> rows() {
        // spotless:off
        return List.of(
                stored("no transaction", Scene::submit),
                stored("commit", s -> s.commit(s::submit)),
                stored(
                        "commit, not visible before",
                        s -> s.commit(() -> {
                            s.submit();
                            assertThat(s.newTasks()).isEmpty();
                        })),
                notStored("rollback", s -> s.rollBack(s::submit)),
                notStored(
                        "rollback-only",
                        s -> assertThatExceptionOfType(UnexpectedRollbackException.class)
                                .isThrownBy(() -> s.commit(() -> {
                                    s.rollBack(() -> {});
                                    s.submit();
                                }))),
                notStored("failing commit", s -> s.failAtCommit(s::submit)),
                notStored("broken connection", s -> s.breakConnection(s::submit)),
                notStored("broken connection, logged", s -> {
                            s.breakConnection(s::submit);
                            s.assertLogged("is unknown");
                        })
                        .only(s -> !s.canJoin() && s.manager != Manager.JPA),
                stored("read-only, commit", s -> s.readOnly(status -> s.submit())),
                notStored(
                        "read-only, rollback",
                        s -> s.readOnly(status -> {
                            s.submit();
                            status.setRollbackOnly();
                        })),

                // Synchronizations
                stored("beforeCommit", s -> s.commit(() -> beforeCommit(s::submit))),
                stored(
                                "beforeCommit, with a placeholder",
                                s -> s.commit(() -> beforeCommit(() -> {
                                    s.submit();
                                    assertThat(s.newRows()).singleElement().matches(TaskRecord::isPlaceholder);
                                })))
                        .only(s -> !s.canJoin()),
                notStored("beforeCommit, failing commit", s -> s.failAtCommit(() -> beforeCommit(s::submit))),
                stored("beforeCompletion, commit", s -> s.commit(() -> beforeCompletion(s::submit))),
                notStored("beforeCompletion, rollback", s -> s.rollBack(() -> beforeCompletion(s::submit))),
                stored("afterCommit", s -> s.commit(() -> afterCommit(s::submit))),
                stored(
                                "afterCommit, waiting for the result",
                                s -> s.commit(() -> afterCommit(() -> s.submit().join())))
                        .only(Scene::isObserved),
                stored("afterCommit, REQUIRED", s -> s.commit(() -> afterCommit(() -> s.commit(s::submit)))),
                stored(
                        "afterCommit, REQUIRES_NEW",
                        s -> s.commit(() -> afterCommit(() -> s.commit(PROPAGATION_REQUIRES_NEW, s::submit)))),
                notStored(
                        "afterCommit, REQUIRES_NEW rolls back",
                        s -> s.commit(() -> afterCommit(() -> s.rollBack(PROPAGATION_REQUIRES_NEW, s::submit)))),
                stored(
                        "an earlier afterCommit throws",
                        s -> assertThatIllegalStateException()
                                .isThrownBy(() -> s.commit(() -> {
                                    afterCommit(() -> {
                                        throw new IllegalStateException();
                                    });
                                    s.submit();
                                }))),
                stored("afterCompletion, commit", s -> s.commit(() -> afterCompletion(s::submit))),
                stored("afterCompletion, rollback", s -> s.rollBack(() -> afterCompletion(s::submit))),
                stored("afterCompletion, broken connection", s -> s.breakConnection(() -> afterCompletion(s::submit))),

                // Event listeners
                stored("BEFORE_COMMIT", s -> s.commit(() -> s.on(BEFORE_COMMIT, s::submit))),
                notStored("BEFORE_COMMIT, failing commit", s -> s.failAtCommit(() -> s.on(BEFORE_COMMIT, s::submit))),
                stored("AFTER_COMMIT", s -> s.commit(() -> s.on(AFTER_COMMIT, s::submit))),
                stored("AFTER_ROLLBACK", s -> s.rollBack(() -> s.on(AFTER_ROLLBACK, s::submit))),
                stored("AFTER_COMPLETION", s -> s.commit(() -> s.on(AFTER_COMPLETION, s::submit))),
                stored("AFTER_COMMIT, REQUIRED", s -> s.commit(() -> s.on(AFTER_COMMIT, () -> s.commit(s::submit)))),
                notStored(
                        "AFTER_COMMIT, REQUIRED rolls back",
                        s -> s.commit(() -> s.on(AFTER_COMMIT, () -> s.rollBack(s::submit)))),
                stored(
                        "AFTER_COMMIT, after a REQUIRED method",
                        s -> s.commit(() -> s.on(AFTER_COMMIT, () -> {
                            s.commit(() -> {});
                            s.submit();
                        }))),
                stored(
                        "AFTER_COMMIT, REQUIRES_NEW",
                        s -> s.commit(() -> s.on(AFTER_COMMIT, () -> s.commit(PROPAGATION_REQUIRES_NEW, s::submit)))),
                notStored(
                        "AFTER_COMMIT, REQUIRES_NEW rolls back",
                        s -> s.commit(() -> s.on(AFTER_COMMIT, () -> s.rollBack(PROPAGATION_REQUIRES_NEW, s::submit)))),
                stored(
                                "AFTER_COMMIT, REQUIRES_NEW is joined",
                                s -> s.commit(() ->
                                        s.on(AFTER_COMMIT, () -> s.commit(PROPAGATION_REQUIRES_NEW, s::submitJoined))))
                        .only(Scene::canJoin)
                        .only(Scene::isObserved),

                // Propagation
                stored("joined", s -> s.commit(s::submitJoined)).only(Scene::canJoin),
                notStored("REQUIRED, outer rollback", s -> s.rollBack(() -> s.commit(s::submit))),
                stored(
                        "REQUIRES_NEW, outer rollback",
                        s -> s.rollBack(() -> s.commit(PROPAGATION_REQUIRES_NEW, s::submit))),
                notStored(
                        "REQUIRES_NEW rolls back",
                        s -> s.commit(() -> s.rollBack(PROPAGATION_REQUIRES_NEW, s::submit))),
                notStored(
                        "rollback after a REQUIRES_NEW",
                        s -> s.rollBack(() -> {
                            s.commit(PROPAGATION_REQUIRES_NEW, () -> {});
                            s.submit();
                        })),
                stored(
                        "NOT_SUPPORTED, outer rollback",
                        s -> s.rollBack(() -> s.commit(PROPAGATION_NOT_SUPPORTED, s::queryAndSubmit))),
                stored("SUPPORTS, no transaction", s -> s.commit(PROPAGATION_SUPPORTS, s::queryAndSubmit)),
                notStored("SUPPORTS, outer rollback", s -> s.rollBack(() -> s.commit(PROPAGATION_SUPPORTS, s::submit))),
                stored("NESTED", s -> s.commit(() -> s.commit(PROPAGATION_NESTED, s::submit)))
                        .only(Scene::hasSavepoints),
                notStored("NESTED rolls back", s -> s.commit(() -> s.rollBack(PROPAGATION_NESTED, s::submit)))
                        .only(Scene::hasSavepoints),
                notStored("NESTED, outer rollback", s -> s.rollBack(() -> s.commit(PROPAGATION_NESTED, s::submit)))
                        .only(Scene::hasSavepoints),
                stored(
                                "once before and once in a NESTED that rolls back",
                                s -> s.commit(() -> {
                                    s.submit();
                                    s.rollBack(PROPAGATION_NESTED, s::submit);
                                }))
                        .only(Scene::hasSavepoints),

                // A transaction over another data source
                stored("other data source, commit", s -> s.other(status -> s.queryAndSubmit())),
                notStored(
                        "other data source, rollback",
                        s -> s.other(status -> {
                            s.queryAndSubmit();
                            status.setRollbackOnly();
                        })),
                stored(
                        "other data source in AFTER_COMMIT",
                        s -> s.commit(() -> s.on(AFTER_COMMIT, () -> s.other(status -> s.submit())))),
                stored(
                                "other data source rolls back inside a commit",
                                s -> s.commit(() -> s.other(status -> {
                                    s.submit();
                                    status.setRollbackOnly();
                                })))
                        .only(Scene::canJoin),
                notStored(
                                "other data source commits inside a rollback",
                                s -> s.rollBack(() -> s.other(status -> s.submit())))
                        .only(Scene::canJoin),

                // Submissions that cannot be stored
                notStored("too large", s -> s.commit(() -> assertFails(s::submitTooLarge, "too large"))),
                notStored("too large in AFTER_COMMIT", s -> {
                    s.commit(() -> s.on(AFTER_COMMIT, s::submitTooLarge));
                    s.assertLogged("callback");
                }),
                notStored("too large in beforeCompletion", s -> {
                    s.commit(() -> beforeCompletion(s::submitTooLarge));
                    s.assertLogged("callback");
                }),
                notStored(
                                "a caught failure prevents the commit",
                                s -> assertFails(
                                        () -> s.commit(() -> {
                                            s.submit();
                                            assertFails(s::submitRejected, REJECTED);
                                        }),
                                        REJECTED))
                        .only(Scene::canJoin),
                notStored(
                                "a swallowed failure prevents the commit",
                                s -> assertFails(
                                        () -> s.commit(() -> {
                                            s.submit();
                                            beforeCompletion(s::submitRejected);
                                        }),
                                        REJECTED))
                        .only(Scene::canJoin)
                        .only(Scene::isObserved),
                stored(
                                "after a failure in a NESTED that rolls back",
                                s -> s.commit(() -> {
                                    assertFails(() -> s.commit(PROPAGATION_NESTED, s::submitRejected), REJECTED);
                                    s.submit();
                                }))
                        .only(Scene::canJoin)
                        .only(Scene::hasSavepoints),
                notStored(
                                "failure in afterCommit",
                                s -> assertFails(() -> s.commit(() -> afterCommit(s::submitRejected)), REJECTED))
                        .only(Scene::canJoin)
                        .only(Scene::isObserved),
                notStored(
                                "a rejected placeholder prevents the commit",
                                s -> assertFails(
                                        () -> s.other(status -> {
                                            s.submit();
                                            s.submitRejected();
                                        }),
                                        REJECTED))
                        .only(Scene::canJoin),

                // Routing
                stored("routed to another database", s -> as("database", () -> s.commit(s::submit)))
                        .only(Scene::isRouted),
                notStored("routed to another database, rollback", s -> as("database", () -> s.rollBack(s::submit)))
                        .only(Scene::isRouted),
                stored("routed to another schema", s -> as("schema", () -> s.commit(s::submitJoined)))
                        .only(Scene::isRouted),
                stored(
                                "routed away before the key is cleared",
                                s -> as(
                                        "database",
                                        () -> s.commit(() -> {
                                            s.query();
                                            TENANT.remove();
                                            s.submit();
                                        })))
                        .only(Scene::isRouted),
                stored(
                                "routed to another pool of the polled database",
                                s -> as("same", () -> s.commit(s::submitJoined)))
                        .only(Scene::isRouted),
                stored("routing key, no transaction", s -> as("database", s::submit))
                        .only(Scene::isRouted),
                stored(
                                "routing key, AFTER_COMMIT",
                                s -> as("database", () -> s.commit(() -> s.on(AFTER_COMMIT, s::submit))))
                        .only(Scene::isRouted),

                // Futures, keys and schedules
                stored(
                        "waiting before the commit throws",
                        s -> s.commit(() -> assertThatIllegalStateException().isThrownBy(s.submit()::join))),
                stored("one key twice", s -> {
                    List<String> ids = new ArrayList<>();
                    s.commit(() -> {
                        ids.add(s.submitWithKey());
                        ids.add(s.submitWithKey());
                    });
                    assertThat(ids).containsOnly(s.newTasks().get(0).id());
                }),
                stored("schedule, not joined", s -> {
                    s.schedule(1);
                    s.commit(() -> Stream.<ThrowingCallable>of(
                                    () -> s.schedule(2),
                                    s::removeSchedule,
                                    () -> s.schedules.pause(TASK, s.name),
                                    () -> s.schedules.resume(TASK, s.name),
                                    () -> s.schedules.runNow(TASK, s.name, null))
                            .forEach(change -> assertThatThrownBy(change)
                                    .isInstanceOf(HaTaskRejectedException.class)
                                    .hasMessageContaining("Submit a durable task")));
                    s.assertSchedule(1);
                }).only(s -> !s.canJoin()),
                stored("schedule, read-only", s -> s.readOnly(_ -> s.schedule(1))),
                notStored("schedule, read-only, rollback", s -> s.readOnly(status -> {
                    s.schedule(1);
                    status.setRollbackOnly();
                })),
                stored("schedule, afterCommit", s -> s.commit(() -> TransactionSynchronizationManager.registerSynchronization(
                        new TransactionSynchronization() {
                            @Override
                            public void afterCommit() {
                                s.schedule(1);
                            }
                        }))),
                stored("schedule, commit", s -> s.commit(() -> s.schedule(1))).only(Scene::canJoin),
                notStored("schedule, rollback", s -> s.rollBack(() -> s.schedule(1))).only(Scene::canJoin),
                notStored("schedule, broken connection", s -> s.breakConnection(() -> s.schedule(1))).only(Scene::canJoin),
                stored("schedule, AFTER_COMMIT", s -> s.commit(() -> s.on(AFTER_COMMIT, () -> s.schedule(1)))),
                stored("schedule put twice", s -> {
                    s.commit(() -> {
                        s.schedule(1);
                        s.schedule(2);
                    });
                    s.assertSchedule(2);
                }).only(Scene::canJoin),
                stored("schedule changed, rollback", s -> {
                    s.schedule(1);
                    s.rollBack(() -> s.schedule(2));
                    s.assertSchedule(1);
                }).only(Scene::canJoin),
                stored("schedule run now, rollback", s -> {
                    s.schedule(1);
                    s.rollBack(() -> s.schedules.runNow(TASK, s.name, null));
                }).only(Scene::canJoin),
                stored("schedule paused inside the transaction", s -> {
                    s.schedule(1);
                    s.commit(() -> {
                        s.schedules.pause(TASK, s.name);
                        assertThat(s.jdbc.queryForList("SELECT id FROM ha_schedule WHERE paused", String.class))
                                .contains(s.name);
                    });
                }).only(Scene::canJoin),
                stored("schedule removed, rollback", s -> {
                    s.schedule(1);
                    s.rollBack(s::removeSchedule);
                    s.assertSchedule(1);
                }).only(Scene::canJoin),
                notStored("schedule removed, commit", s -> {
                    s.schedule(1);
                    s.commit(s::removeSchedule);
                    s.assertSchedule();
                }).only(Scene::canJoin));
        // spotless:on
    }

    private final DatabaseServer server;

    SubmissionTransactionTest(DatabaseServer server) {
        this.server = server;
    }

    @TestFactory
    Stream<DynamicContainer> aSubmissionIsStoredExactlyWhenItsTransactionCommitted(CapturedOutput output)
            throws Exception {
        return tests(QUICK, output);
    }

    @Proof
    @TestFactory
    Stream<DynamicContainer> aSubmissionIsStoredExactlyWhenItsTransactionCommittedInTheRemainingSetups(
            CapturedOutput output) throws Exception {
        return tests(EnumSet.complementOf(QUICK), output);
    }

    private Stream<DynamicContainer> tests(Set<Setup> setups, CapturedOutput output) throws Exception {
        JdbcTemplate admin = new JdbcTemplate(server.dataSource(""));
        admin.execute("CREATE DATABASE submissions_tenant");
        admin.execute("CREATE SCHEMA submissions_tenant");
        TestNodes nodes = new TestNodes(
                        Application.class,
                        "ha.jdbc.initialize-schema=always",
                        "test.url=" + server.url(),
                        "test.user=" + server.user())
                .withTasksInH2();
        return setups.stream()
                .map(setup -> dynamicContainer(setup.name(), tests(nodes, setup, admin, output)))
                .onClose(() -> {
                    try {
                        nodes.close();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                    admin.execute("DROP DATABASE submissions_tenant WITH (FORCE)");
                    admin.execute("DROP SCHEMA submissions_tenant CASCADE");
                    admin.execute("DROP SCHEMA IF EXISTS submissions CASCADE");
                });
    }

    private static Stream<DynamicTest> tests(TestNodes nodes, Setup setup, JdbcTemplate admin, CapturedOutput output) {
        admin.execute("DROP SCHEMA IF EXISTS submissions CASCADE");
        admin.execute("CREATE SCHEMA submissions");
        admin.execute("CREATE TABLE submissions.orders (id INTEGER UNIQUE DEFERRABLE INITIALLY DEFERRED)");
        ApplicationContext node = nodes.start("n1", "test.setup=" + setup, "ha.task-store.data-source=" + setup.store);
        nodes.awaitAgreement();
        if (setup.store.equals("dataSource")) {
            admin.execute("ALTER TABLE submissions.ha_task ADD CONSTRAINT rejected CHECK (arguments NOT LIKE '%"
                    + REJECTED + "%')");
            admin.execute("CREATE TABLE IF NOT EXISTS submissions_tenant.ha_task (LIKE submissions.ha_task)");
        }
        List<Runnable> futureChecks = new ArrayList<>();
        List<DynamicTest> tests = new ArrayList<>();
        for (Manager manager : setup.managers) {
            for (Row row : rows()) {
                String name = setup + ", " + manager + ", " + row.name();
                Scene scene = new Scene(name, setup, manager, node, admin, output);
                if (row.applies().test(scene)) {
                    tests.add(dynamicTest(name, () -> {
                        scene.run(row);
                        futureChecks.add(() -> scene.assertFutures(row));
                    }));
                }
            }
        }
        tests.add(dynamicTest(setup + ": the futures complete", () -> futureChecks.forEach(Runnable::run)));
        return tests.stream().onClose(() -> nodes.stop("n1"));
    }

    /** Holds the state of one row and provides the operations that the rows use. */
    private static final class Scene {

        private final String name;
        private final Setup setup;
        private final Manager manager;
        private final ApplicationContext node;
        private final JdbcTemplate admin;
        private final CapturedOutput output;
        private final JdbcTemplate jdbc;
        private final HaTasks tasks;
        private final HaSchedules schedules;
        private final TaskStore store;
        private final PlatformTransactionManager transactions;
        private final List<CompletableFuture<String>> futures = new ArrayList<>();
        private List<String> earlier = List.of();
        private int logStart;

        Scene(
                String name,
                Setup setup,
                Manager manager,
                ApplicationContext node,
                JdbcTemplate admin,
                CapturedOutput output) {
            this.name = name;
            this.setup = setup;
            this.manager = manager;
            this.node = node;
            this.admin = admin;
            this.output = output;
            jdbc = new JdbcTemplate(node.getBean(DataSource.class));
            tasks = node.getBean(HaTasks.class);
            schedules = node.getBean(HaSchedules.class);
            store = node.getBean(TaskStore.class);
            transactions = switch (manager) {
                case JDBC -> node.getBean("jdbcTransactions", PlatformTransactionManager.class);
                case JPA -> node.getBean(JpaTransactionManager.class);
                case UNOBSERVED -> new DataSourceTransactionManager(node.getBean(DataSource.class));
            };
        }

        void run(Row row) {
            earlier = allTasks().map(TaskRecord::id).toList();
            logStart = output.length();
            row.action().accept(this);
            assertThat(newTasks().size() + schedules.find(TASK, name).stream().count())
                    .as(name)
                    .isEqualTo(row.stored());
            if (newRows().stream().anyMatch(TaskRecord::isPlaceholder)) {
                assertLogged("is unknown");
            }
            assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
        }

        private Stream<TaskRecord> allTasks() {
            return store.list(new TaskQuery(TASK, Set.of(), null, 1000)).stream();
        }

        List<TaskRecord> newTasks() {
            return newRows().stream().filter(task -> !task.isPlaceholder()).toList();
        }

        List<TaskRecord> newRows() {
            return allTasks().filter(task -> !earlier.contains(task.id())).toList();
        }

        /** The first future of a row with a stored task succeeds. All other futures fail. */
        void assertFutures(Row row) {
            for (int i = 0; i < futures.size(); i++) {
                CompletableFuture<Object> end =
                        futures.get(i).handle((value, error) -> error == null ? value : error.getCause());
                if (i < row.stored()) {
                    assertThat(end).as(name).succeedsWithin(TestNodes.TIMEOUT).isEqualTo("text");
                } else if (canJoin() && !end.isDone() && setup != Setup.POOL) {
                    // After an unknown outcome the node polls for the task for some seconds. One setup waits for that.
                    assertThat(name).containsAnyOf("failing commit", "broken connection", "source commits inside");
                } else {
                    assertThat(end).as(name).succeedsWithin(TestNodes.TIMEOUT).isInstanceOf(HaException.class);
                }
            }
        }

        void assertLogged(String text) {
            assertThat(output.toString().substring(logStart)).containsPattern("ERROR.* task echo \\w{15}\\b.*" + text);
        }

        boolean canJoin() {
            return setup.store.equals("dataSource");
        }

        boolean isRouted() {
            return setup == Setup.ROUTER || setup == Setup.ROUTER_BEHIND_LAZY_PROXY;
        }

        boolean isObserved() {
            return manager != Manager.UNOBSERVED;
        }

        boolean hasSavepoints() {
            return manager != Manager.JPA;
        }

        CompletableFuture<String> submit() {
            CompletableFuture<String> future = node.getBean(Echo.class).echo("text");
            futures.add(future);
            return future;
        }

        /** Submits, and checks that the row was written by this transaction. */
        void submitJoined() {
            submit();
            assertThat(jdbc.queryForObject(
                            "SELECT COUNT(*) FROM submissions.ha_task WHERE xmin = pg_current_xact_id()::xid",
                            Integer.class))
                    .isOne();
        }

        void query() {
            jdbc.execute("SELECT 1");
        }

        /** The query binds a connection to the thread, even if no transaction owns that connection. */
        void queryAndSubmit() {
            query();
            submit();
        }

        String submitWithKey() {
            return tasks.prepare(TASK, "text").idempotencyKey(name).submit().id();
        }

        void submitTooLarge() {
            tasks.prepare(TASK, "x".repeat(1_100_000)).submit();
        }

        void submitRejected() {
            tasks.prepare(TASK, REJECTED).submit();
        }

        private static Timing timing(int hour) {
            return Timing.cron("0 0 " + hour + " 29 2 *", ZoneOffset.UTC);
        }

        void schedule(int hour) {
            assertThat(schedules.put(TASK, name, timing(hour), "text").timings())
                    .containsExactly(timing(hour));
        }

        void removeSchedule() {
            assertThat(schedules.remove(TASK, name)).isTrue();
        }

        void assertSchedule(Integer... hours) {
            assertThat(schedules.find(TASK, name).map(HaSchedule::timings).orElse(List.of()))
                    .isEqualTo(Stream.of(hours).map(Scene::timing).toList());
        }

        void on(TransactionPhase phase, Runnable action) {
            node.publishEvent(new Event(phase, action));
        }

        void commit(Runnable body) {
            commit(PROPAGATION_REQUIRED, body);
        }

        void commit(int propagation, Runnable body) {
            template(propagation).executeWithoutResult(status -> body.run());
        }

        void rollBack(Runnable body) {
            rollBack(PROPAGATION_REQUIRED, body);
        }

        void rollBack(int propagation, Runnable body) {
            template(propagation).executeWithoutResult(status -> {
                body.run();
                status.setRollbackOnly();
            });
        }

        void readOnly(Consumer<TransactionStatus> body) {
            TransactionTemplate template = template(PROPAGATION_REQUIRED);
            template.setReadOnly(true);
            template.executeWithoutResult(body);
        }

        void other(Consumer<TransactionStatus> body) {
            new TransactionTemplate(node.getBean("otherTransactions", PlatformTransactionManager.class))
                    .executeWithoutResult(body);
        }

        void failAtCommit(Runnable body) {
            assertThatRuntimeException()
                    .isThrownBy(() -> commit(() -> {
                        jdbc.update("INSERT INTO orders VALUES (1), (1)");
                        body.run();
                    }))
                    .withStackTraceContaining("orders_id_key");
        }

        void breakConnection(Runnable body) {
            assertThatRuntimeException()
                    .isThrownBy(() -> commit(() -> {
                        Integer process = jdbc.queryForObject("SELECT pg_backend_pid()", Integer.class);
                        body.run();
                        admin.queryForObject("SELECT pg_terminate_backend(?)", Boolean.class, process);
                        await().pollInterval(Duration.ofMillis(5))
                                .until(() -> admin.queryForList(
                                                "SELECT pid FROM pg_stat_activity WHERE pid = ?", process)
                                        .isEmpty());
                    }))
                    .isNotInstanceOf(HaException.class);
        }

        private TransactionTemplate template(int propagation) {
            TransactionTemplate template = new TransactionTemplate(transactions);
            template.setPropagationBehavior(propagation);
            return template;
        }
    }

    private static void assertFails(Runnable action, String message) {
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(action::run)
                .withMessageContaining(message);
    }

    private static void as(String tenant, Runnable action) {
        TENANT.set(tenant);
        try {
            action.run();
        } finally {
            TENANT.remove();
        }
    }

    private static void beforeCommit(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                action.run();
            }
        });
    }

    private static void beforeCompletion(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCompletion() {
                action.run();
            }
        });
    }

    private static void afterCommit(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public int getOrder() {
                return HIGHEST_PRECEDENCE;
            }

            @Override
            public void afterCommit() {
                action.run();
            }
        });
    }

    private static void afterCompletion(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                action.run();
            }
        });
    }

    record Event(TransactionPhase phase, Runnable action) {

        void runIn(TransactionPhase current) {
            if (phase == current) {
                action.run();
            }
        }
    }

    static class Listeners {

        @TransactionalEventListener(phase = BEFORE_COMMIT)
        void beforeCommit(Event event) {
            event.runIn(BEFORE_COMMIT);
        }

        @TransactionalEventListener
        void afterCommit(Event event) {
            event.runIn(AFTER_COMMIT);
        }

        @TransactionalEventListener(phase = AFTER_ROLLBACK)
        void afterRollback(Event event) {
            event.runIn(AFTER_ROLLBACK);
        }

        @TransactionalEventListener(phase = AFTER_COMPLETION)
        void afterCompletion(Event event) {
            event.runIn(AFTER_COMPLETION);
        }
    }

    static class Echo {

        @HaTask(name = TASK, delivery = Delivery.DURABLE)
        public CompletableFuture<String> echo(String text) {
            return CompletableFuture.completedFuture(text);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @EnableTransactionManagement
    @Import({Echo.class, Listeners.class})
    static class Application {

        private final Setup setup;
        private final String url;
        private final String user;

        Application(Environment environment) {
            setup = environment.getRequiredProperty("test.setup", Setup.class);
            url = environment.getRequiredProperty("test.url");
            user = environment.getRequiredProperty("test.user");
        }

        @Bean
        HikariDataSource pool() {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(url + "?currentSchema=submissions");
            pool.setUsername(user);
            pool.setAutoCommit(setup.autoCommit);
            return pool;
        }

        @Bean(destroyMethod = "")
        @Primary
        DataSource dataSource(HikariDataSource pool) {
            return switch (setup) {
                case TRANSACTION_AWARE_PROXY -> new TransactionAwareDataSourceProxy(pool);
                case ROUTER -> router(pool);
                case ROUTER_BEHIND_LAZY_PROXY -> new LazyConnectionDataSourceProxy(router(pool));
                default -> pool;
            };
        }

        private DataSource router(DataSource pool) {
            AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    return TENANT.get();
                }
            };
            router.setDefaultTargetDataSource(pool);
            router.setTargetDataSources(Map.of(
                    "database", target(url.replaceFirst("[^/]*$", "submissions_tenant")),
                    "schema", target(url + "?currentSchema=submissions_tenant"),
                    "same", target(url + "?currentSchema=pg_catalog,submissions")));
            router.initialize();
            return router;
        }

        private DataSource target(String targetUrl) {
            return new DriverManagerDataSource(targetUrl, user, "") {
                @Override
                public Connection getConnection() throws SQLException {
                    Connection connection = super.getConnection();
                    connection.setAutoCommit(setup.autoCommit);
                    return connection;
                }
            };
        }

        @Bean
        JdbcTransactionManager jdbcTransactions(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean
        DataSourceTransactionManager otherTransactions() {
            return new DataSourceTransactionManager(
                    new DriverManagerDataSource("jdbc:h2:mem:other-submissions;DB_CLOSE_DELAY=-1"));
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            // Hibernate commits its connection, which the transaction-aware proxy must not lend to it.
            factory.setDataSource(
                    dataSource instanceof TransactionAwareDataSourceProxy proxy
                            ? proxy.getTargetDataSource()
                            : dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of());
            return factory;
        }

        @Bean
        JpaTransactionManager jpaTransactions(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }
}
