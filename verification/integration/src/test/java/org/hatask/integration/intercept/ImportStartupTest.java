package org.hatask.integration.intercept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.Delivery.DURABLE;

import java.util.List;
import java.util.stream.Stream;
import org.hatask.HaCluster;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.ImportHaTasks;
import org.hatask.Limit;
import org.hatask.MasterOnly;
import org.hatask.NoNodeAvailableException;
import org.hatask.OffRole;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.node.ClusterParts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/** Tests which applications become clients, and which imports and implementations fail the startup. */
@ExtendWith(OutputCaptureExtension.class)
@SuppressWarnings("OverridingMethodInconsistentArgumentNamesChecker") // The tests are about such methods.
class ImportStartupTest {

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withUserConfiguration(EngineAlone.Application.class)
            .withPropertyValues("ha.standalone=true");

    interface Bank {
        @HaTask(name = "bank.move")
        String move(String from, String to);
    }

    interface Mailer {
        @HaTask(name = "mail.send")
        void send();
    }

    @ImportHaTasks(Bank.class)
    static class Api {}

    static class RealBank implements Bank {
        @Override
        public String move(String from, String to) {
            return from + " to " + to;
        }
    }

    @ImportHaTasks(RealBank.class)
    static class ImportsClass {}

    @ImportHaTasks(List.class)
    static class ImportsGeneric {}

    @ImportHaTasks(Runnable.class)
    static class ImportsNoTask {}

    @ImportHaTasks(Mailer.class)
    static class ImportsMailer {}

    // Each of these interfaces is imported by its own member class.

    interface PlainMethod extends Bank {
        int balance();

        @ImportHaTasks(PlainMethod.class)
        class Importer {}
    }

    interface Unnamed {
        @HaTask
        void run();

        @ImportHaTasks(Unnamed.class)
        class Importer {}
    }

    interface WithoutRetry {
        @HaTask(name = "a", delivery = DURABLE)
        void run();

        @ImportHaTasks(WithoutRetry.class)
        class Importer {}
    }

    interface Grouped {
        @HaTask(name = "a", role = Role.MASTER, group = "books")
        void run();

        @ImportHaTasks(Grouped.class)
        class Importer {}
    }

    interface Skipping {
        @HaTask(name = "a", role = Role.MASTER, offRole = OffRole.SKIP)
        void run();

        @ImportHaTasks(Skipping.class)
        class Importer {}
    }

    interface Nightly {
        @HaTask(name = "a")
        @Scheduled(cron = "0 0 3 * * *")
        void run();

        @ImportHaTasks(Nightly.class)
        class Importer {}
    }

    interface SameName {
        @HaTask(name = "bank.move")
        void run();

        @ImportHaTasks(SameName.class)
        class Importer {}
    }

    interface EarlyListener {
        @HaTask(name = "a", delivery = DURABLE, retry = @Retry)
        @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
        void on(String event);

        @ImportHaTasks(EarlyListener.class)
        class Importer {}
    }

    interface WithoutKey {
        @HaTask(name = "a", delivery = DURABLE, retry = @Retry, limit = @Limit(ordered = true))
        void run(String account);

        @ImportHaTasks(WithoutKey.class)
        class Importer {}
    }

    interface CheckedResult {
        @HaTask(name = "a")
        @PostAuthorize("returnObject == authentication.name")
        String owner();

        @EnableMethodSecurity
        @ImportHaTasks(CheckedResult.class)
        class Importer {}
    }

    static class OwnTask {
        @HaTask(name = "own")
        public void run() {}
    }

    @MasterOnly
    static class Poller {
        @Scheduled(cron = "-")
        public void poll() {}
    }

    static class SwappingBank implements Bank {
        @Override
        public String move(String to, String from) {
            return "";
        }
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                mistake("is no interface", "Declare the tasks in an interface", ImportsClass.class),
                mistake("has type parameters", "with concrete types", ImportsGeneric.class),
                mistake("has no task", "Move @HaTask", ImportsNoTask.class),
                mistake("balance, which is no task", "default method", PlainMethod.Importer.class),
                mistake("depends on a bean", "Set @HaTask(name", Unnamed.Importer.class),
                mistake("is durable and has no retry", "onNodeLoss = FAIL", WithoutRetry.Importer.class),
                mistake("has a group", "a task without a group", Grouped.Importer.class),
                mistake("has an offRole", "Remove offRole", Skipping.Importer.class),
                mistake("has @Scheduled", "to the implementing method", Nightly.Importer.class),
                mistake("no key parameter", "with @TaskKey", WithoutKey.Importer.class),
                mistake("has @PostAuthorize", "Move the rule", CheckedResult.Importer.class),
                mistake("Two tasks have the name", "another name", Api.class, SameName.Importer.class),
                mistake("durable listener with the phase", "remove the phase", EarlyListener.Importer.class),
                mistake("tasks of its own: [own]", "Move these tasks", Api.class, OwnTask.class),
                mistake("the @MasterOnly bean", "Move the bean", Api.class, Poller.class),
                mistake("only some of the interfaces", "add a bean", Api.class, ImportsMailer.class, RealBank.class),
                mistake("[to, from] instead of [from, to]", "the same names", SwappingBank.class));
    }

    private static Arguments mistake(String problem, String remedy, Class<?>... beans) {
        return Arguments.of(problem, remedy, beans);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("mistakes")
    void aMistakeFailsTheStartup(String problem, String remedy, Class<?>[] beans) {
        assertRefused(node.withUserConfiguration(beans), problem, remedy);
    }

    @ParameterizedTest
    @CsvSource({
        "ha.standalone=false, ha.cluster is not set, Set ha.cluster",
        "ha.node.accepts-tasks=true, a client executes no tasks, Remove the property",
        "ha.topology=master-slave, only in the topology cluster, Remove ha.topology"
    })
    void aPropertyFailsTheStartupOfAClient(String property, String problem, String remedy) {
        assertRefused(node.withUserConfiguration(Api.class).withPropertyValues(property), problem, remedy);
    }

    private static void assertRefused(ApplicationContextRunner application, String problem, String remedy) {
        application.run(context -> {
            assertThat(context).hasFailed();
            assertThat(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure()))
                    .isInstanceOfSatisfying(HaException.class, refusal -> {
                        assertThat(refusal.problem()).contains(problem);
                        assertThat(refusal.remedy()).contains(remedy);
                    });
        });
    }

    @Test
    void aStandaloneClientIsNoMasterAndIgnoresThePropertiesOfTheWorker(CapturedOutput output) {
        node.withUserConfiguration(Api.class)
                .withPropertyValues("ha.election.wait=100ms", "ha.durable.on-failure=alerts.failed")
                .run(context -> {
                    assertThat(isClient(context)).isTrue();
                    assertThat(context.getBean(HaCluster.class).master()).isEmpty();
                    assertThatThrownBy(() -> context.getBean(Bank.class).move("a", "b"))
                            .isInstanceOf(NoNodeAvailableException.class)
                            .hasMessageContainingAll("No member has this imported task", "(client)", "@MockitoBean");
                    assertThat(output).contains("ha.durable.on-failure have no effect");
                });
    }

    @Test
    void anImportThatTheApplicationImplementsDoesNothing(CapturedOutput output) {
        node.withUserConfiguration(Api.class, RealBank.class, OwnTask.class)
                .withPropertyValues("ha.node.accepts-tasks=true")
                .run(context -> {
                    assertThat(isClient(context)).isFalse();
                    assertThat(context.getBean(Bank.class).move("a", "b")).isEqualTo("a to b");
                    assertThat(output).contains("@ImportHaTasks has no effect", "RealBank");
                });
    }

    /** No client can import this interface. */
    interface LocalBank {
        @HaTask
        String move(String from, String to);
    }

    static class SwappingLocalBank implements LocalBank {
        @Override
        public String move(String to, String from) {
            return to + " then " + from;
        }
    }

    static class NamedBank implements Bank {
        @Override
        @HaTask(name = "other.move")
        public String move(String to, String from) {
            return "";
        }
    }

    @Test
    void anApplicationWithoutImportsMayMoveTheParametersOfTasksThatNoClientCanCall(CapturedOutput output) {
        node.withUserConfiguration(SwappingLocalBank.class, NamedBank.class).run(context -> {
            assertThat(isClient(context)).isFalse();
            assertThat(context.getBean(HaCluster.class).isMaster()).isTrue();
            assertThat(context.getBean(LocalBank.class).move("a", "b")).isEqualTo("a then b");
            assertThat(output).doesNotContain("@ImportHaTasks", "imports the interface");
        });
    }

    static class TunedMailer implements Mailer {
        @Override
        @HaTask(slots = 2)
        public void send() {}
    }

    @Test
    void anImplementationThatLosesTheNameOfItsInterfaceGetsAWarning(CapturedOutput output) {
        node.withUserConfiguration(TunedMailer.class).run(context -> {
            assertThat(context).hasNotFailed();
            assertThat(output).contains("including its name. The calls of task 'mail.send'");
        });
    }

    private static boolean isClient(ApplicationContext context) {
        return context.getBean(ClusterParts.class).state().view().self().isClient();
    }
}
