package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.OffRole;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.annotation.AliasFor;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;

/** Checks each attribute of {@link HaTask} against each kind of task. */
class AttributeTableTest {

    /** The columns of the table, in their order. Each kind is a method of {@link Kinds}. */
    private static final List<String> KINDS =
            List.of("any", "worker", "master", "grouped", "all", "local", "durable", "durableMaster", "scheduled");

    /** A plus means that the declaration is accepted, and a minus that it stops the startup. */
    static final List<Row> TABLE = List.of(
            // any, worker, master, grouped, all, local, durable, durableMaster, scheduled
            new Row("+ + + + + + + + +", "name", "other"),
            new Row("+ + + + - + + + +", "delivery", Delivery.DURABLE),
            new Row("+ + + + + + + + +", "role", Role.MASTER),
            new Row("+ + + - + - - - -", "role", Role.ALL),
            new Row("- - + + - - - + -", "group", "accounts"),
            new Row("+ + + + + + + + +", "requires", new String[] {"gpu"}),
            new Row(
                    "+ + + + + + + + +",
                    "retry",
                    MergedAnnotation.of(Retry.class).synthesize()),
            new Row("+ + + + + + + + +", "timeout", "5s"),
            new Row("+ + + + + + + + +", "slowAfter", "5s"),
            new Row("+ + + + + + + + +", "onNodeLoss", NodeLoss.FAIL),
            new Row("+ + + + + + + + +", "slots", 2),
            new Row("+ + + + - + + + +", "then", "close"),
            new Row("+ + + + - + + + +", "offRole", OffRole.REJECT),
            new Row("+ + - - - - - - +", "balance", Balance.LEAST_ACTIVE),
            new Row(
                    "- - - - - - + + +",
                    "limit",
                    MergedAnnotation.of(Limit.class, Map.of("concurrency", 1)).synthesize()),
            // No kind takes a list. BulkCheckTest has the accepted declarations.
            new Row("- - - - - - - - -", "bulk", 10),
            new Row("- - - - - - + + +", "priority", 5),
            new Row("- - - - - - + + +", "onFailure", "alert"),
            new Row("- - - - - - + + +", "retention", "1d"),
            new Row("- - - - - - + + +", "misfire", Misfire.SKIP),
            new Row("- - - - - - + + +", "misfire", Misfire.RUN_ALL));

    record Row(String expected, String attribute, Object value) {}

    static class Kinds {
        @HaTask
        public void any() {}

        @HaTask(role = Role.WORKER)
        public void worker() {}

        @HaTask(role = Role.MASTER)
        public void master() {}

        @HaTask(role = Role.MASTER, group = "accounts")
        public void grouped() {}

        @HaTask(role = Role.ALL)
        public void all() {}

        @HaTask(role = Role.WORKER, offRole = OffRole.SKIP)
        public void local() {}

        @HaTask(delivery = Delivery.DURABLE)
        public void durable() {}

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER, group = "accounts")
        public void durableMaster() {}

        @HaTask
        @Scheduled(cron = "0 0 * * * *")
        public void scheduled() {}
    }

    static class FollowUps {
        @HaTask(name = "close", delivery = Delivery.DURABLE)
        public void close() {}

        @HaTask(name = "alert", delivery = Delivery.DURABLE)
        public void alert(FailedTask failed) {}
    }

    @ParameterizedTest
    @FieldSource("TABLE")
    void anAttributeIsRefusedWhereItHasNoEffect(Row row) {
        assertThat(KINDS.stream().map(kind -> isAccepted(kind, row) ? "+" : "-"))
                .as("%s = %s for %s", row.attribute(), row.value(), KINDS)
                .containsExactly(row.expected().split(" "));
    }

    @Test
    void theTableHasEveryAttribute() {
        assertThat(TABLE.stream().map(Row::attribute))
                .containsAll(Stream.of(HaTask.class.getDeclaredMethods())
                        .map(Method::getName)
                        .toList());
    }

    @Retention(RetentionPolicy.RUNTIME)
    @HaTask(role = Role.MASTER)
    @interface OnMaster {
        @AliasFor(annotation = HaTask.class)
        Balance balance() default Balance.DEFAULT;

        @AliasFor(annotation = HaTask.class)
        Misfire misfire() default Misfire.RUN_ONCE;
    }

    @Retention(RetentionPolicy.RUNTIME)
    @HaTask(misfire = Misfire.SKIP)
    @Scheduled(cron = "0 0 * * * *")
    @interface Hourly {}

    @Test
    void aComposedAnnotationOnAMethodIsValidatedLikeADirectAnnotation() {
        class Balanced {
            @OnMaster(balance = Balance.RANDOM)
            public void run() {}
        }
        class Skipping {
            @OnMaster(misfire = Misfire.SKIP)
            public void run() {}
        }
        class Job {
            @Hourly
            public void run() {}
        }

        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> factory().definitions("desk", Balanced.class))
                .withMessageContainingAll("Balanced.run()", "balance = RANDOM and role = MASTER", "Remove balance");
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> factory().definitions("desk", Skipping.class))
                .withMessageContainingAll("Skipping.run()", "misfire = SKIP", "Remove misfire");
        assertThat(factory().definitions("desk", Job.class)).hasSize(1);
    }

    @Test
    void theAnnotationOfATypeMayHaveAUselessBalanceOrMisfire() {
        @OnMaster(balance = Balance.CONSISTENT_HASH, misfire = Misfire.SKIP)
        class Composed {
            public void run() {}
        }
        @HaTask(role = Role.ALL, balance = Balance.RANDOM, misfire = Misfire.SKIP)
        class All {
            public void run() {}
        }
        @HaTask(delivery = Delivery.DURABLE, balance = Balance.RANDOM)
        class Durable {
            public void run() {}
        }
        @HaTask(offRole = OffRole.SKIP, balance = Balance.RANDOM, misfire = Misfire.SKIP)
        interface Local {
            void run();
        }
        class Implementation implements Local {
            @Override
            public void run() {}
        }

        assertThat(List.of(Composed.class, All.class, Durable.class, Implementation.class))
                .allSatisfy(
                        type -> assertThat(factory().definitions("desk", type)).hasSize(1));
    }

    @Test
    void theTopologyAndThePropertiesMayMakeABalanceUseless() {
        class Balanced {
            @HaTask(balance = Balance.RANDOM)
            public void run() {}
        }
        class OnlyMaster {
            @HaTask(role = Role.MASTER)
            public void run() {}
        }
        UnaryOperator<Role> primaryBackup = role -> Role.MASTER;

        assertThat(factory(primaryBackup, TaskOverride.NONE).definitions("desk", Balanced.class))
                .hasSize(1);
        assertThat(factory(role -> role, property("role", "master")).definitions("desk", Balanced.class))
                .hasSize(1);
        assertThat(factory(role -> role, property("off-role", "skip")).definitions("desk", Balanced.class))
                .hasSize(1);
        assertThat(factory(role -> role, property("balance", "random")).definitions("desk", OnlyMaster.class))
                .hasSize(1);
    }

    @Test
    void aDefaultHashNeedsNoKeyIfNoNodeIsChosen() {
        class Local {
            @HaTask(offRole = OffRole.SKIP)
            public void run() {}
        }
        TaskDefinitionFactory hashing = new TaskDefinitionFactory(
                text -> text, Tasks.DEFAULTS, role -> role, name -> null, Balance.CONSISTENT_HASH, Map.of());

        assertThat(hashing.definitions("desk", Local.class)).hasSize(1);
    }

    @Test
    void aPropertyMayGiveTheBalanceOfAMasterTaskAnEffect() {
        class Balanced {
            @HaTask(role = Role.MASTER, balance = Balance.RANDOM)
            public void run() {}
        }

        assertThat(factory(role -> role, property("role", "any")).definitions("desk", Balanced.class))
                .hasSize(1);
    }

    /** Declares a task of the kind with the attribute of the row, and runs all checks of a startup. */
    private static boolean isAccepted(String kind, Row row) {
        Method method = ClassUtils.getMethod(Kinds.class, kind);
        Map<String, Object> attributes =
                new HashMap<>(AnnotationUtils.getAnnotationAttributes(method.getAnnotation(HaTask.class)));
        attributes.put(row.attribute(), row.value());
        HaTask annotation = MergedAnnotation.of(HaTask.class, attributes).synthesize();
        TaskMethod task =
                new TaskMethod(kind, "desk", Kinds.class, method, annotation, true, TaskOverride.NONE, text -> text);
        List<TaskDefinition> tasks =
                new ArrayList<>(factory().definitions("desk", FollowUps.class).values());
        try {
            tasks.add(factory().definition(task, text -> text));
            return new TaskRegistry(tasks).find(kind).isPresent();
        } catch (InvalidTaskException e) {
            return false;
        }
    }

    private static TaskOverride property(String name, String value) {
        return new Binder(new MapConfigurationPropertySource(Map.of("task." + name, value)))
                .bind("task", TaskOverride.class)
                .get();
    }

    private static TaskDefinitionFactory factory() {
        return factory(role -> role, TaskOverride.NONE);
    }

    /** Has a default strategy, which must never cause a refusal. */
    private static TaskDefinitionFactory factory(UnaryOperator<Role> topology, TaskOverride properties) {
        return new TaskDefinitionFactory(
                text -> text, Tasks.DEFAULTS, topology, name -> properties, Balance.WEIGHTED, Map.of());
    }
}
