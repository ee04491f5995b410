package org.hatask.integration.intercept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import jakarta.annotation.PostConstruct;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests that a call which would bypass {@code @HaTask} is refused. */
class BypassedTasksTest {

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withUserConfiguration(EngineAlone.Application.class)
            .withPropertyValues("ha.standalone=true", "ha.cluster=test");

    static class CallsItself {
        public void close() {
            settle();
        }

        @HaTask(role = Role.MASTER)
        public void settle() {}
    }

    @Test
    void aCallOfAMasterTaskOnThisStopsTheStartup() {
        node.withBean(CallsItself.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("close() calls settle() on 'this'"));
    }

    static class Base {
        String inherited() {
            return "inherited";
        }
    }

    @HaTask(role = Role.MASTER)
    static class Ledger extends Base {
        private final ObjectProvider<Ledger> self;

        Ledger(ObjectProvider<Ledger> self) {
            this.self = self;
        }

        public String settle() {
            return self.getObject().book();
        }

        String book() {
            return "booked";
        }

        protected void audit() {}

        @EventListener
        void on(StringBuilder event) {
            event.append("received");
        }
    }

    @HaTask
    static class Prices {
        public void price() {}

        String currency() {
            return "EUR";
        }
    }

    @Test
    void onlyTheTasksOfAMasterClassMayCallItsMethodsThatAreNotPublic() {
        node.withBean(Ledger.class).withBean(Prices.class).run(context -> {
            Ledger ledger = context.getBean(Ledger.class);
            assertThatThrownBy(ledger::book)
                    .isInstanceOf(HaException.class)
                    .hasMessageContainingAll("Ledger.book()", "has the role MASTER", "from the class to its tasks");
            assertThatThrownBy(ledger::audit).isInstanceOf(HaException.class);

            assertThat(ledger.settle()).isEqualTo("booked");
            assertThat(ledger.inherited()).isEqualTo("inherited");
            assertThat(context.getBean(Prices.class).currency()).isEqualTo("EUR");
            StringBuilder event = new StringBuilder();
            context.publishEvent(event);
            assertThat(event).hasToString("received");
        });
    }

    @HaTask(role = Role.MASTER)
    static class Fees {
        public void refund() {}

        @Scheduled(cron = "@daily")
        void charge() {}
    }

    @Test
    void aScheduleOfAMasterClassThatIsNotPublicStopsTheStartup() {
        node.withBean(Fees.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll("Fees.charge()", "every node", "Make the method public"));
    }

    @MasterOnly
    static class FeesOnTheMaster extends Fees {}

    static class Cache {
        @Scheduled(cron = "@daily")
        void evict() {}
    }

    @HaTask(role = Role.MASTER)
    static class Rates extends Cache {
        @Scheduled(cron = "@daily")
        public void publish() {}

        @HaTask(role = Role.MASTER)
        @Scheduled(cron = "@daily")
        void fetch() {}

        @PostConstruct
        @Scheduled(cron = "@daily")
        void load() {}
    }

    @HaTask(role = Role.ALL)
    static class Buffers {
        public void clear() {}

        @Scheduled(cron = "@daily")
        void flush() {}
    }

    @Test
    void schedulesThatRunWhereTheyAreDeclaredToRunNeedNotBePublic() {
        node.withBean(FeesOnTheMaster.class)
                .withBean(Rates.class)
                .withBean(Buffers.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aChildContextMayUseTheTasksOfItsParentButNotDeclareAny() {
        node.withBean(Prices.class).run(parent -> {
            try (var child = childOf(parent)) {
                child.registerBean("exported", Prices.class, () -> parent.getBean(Prices.class));
                child.refresh();
            }
            try (var child = childOf(parent)) {
                child.registerBean("own", Prices.class);
                assertThatThrownBy(child::refresh).hasMessageContainingAll("Bean 'own'", "child context");
            }
        });
    }

    private static AnnotationConfigApplicationContext childOf(ApplicationContext parent) {
        var child = new AnnotationConfigApplicationContext();
        child.setParent(parent);
        return child;
    }
}
