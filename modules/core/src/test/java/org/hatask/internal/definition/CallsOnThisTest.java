package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.function.Consumer;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;

class CallsOnThisTest {

    static class Desk {
        @HaTask(delivery = Delivery.DURABLE)
        public void mail(String address) {}

        @HaTask(role = Role.MASTER)
        public void settle() {}

        @HaTask(role = Role.WORKER)
        public void price() {}

        @HaTask(role = Role.ALL)
        public void reload() {}

        @HaTask(requires = "gpu")
        public void render() {}

        @HaTask
        public void anywhere() {}
    }

    static class Direct extends Desk {
        public void order() {
            mail("a");
        }
    }

    static class ThroughHelpers extends Desk {
        void close() {
            prepare();
        }

        protected void prepare() {
            finish(this);
        }

        private static void finish(Desk desk) {
            desk.settle();
        }
    }

    static class InLambda extends Desk {
        public void all(List<String> shares) {
            shares.forEach(share -> price());
        }
    }

    static class ByReference extends Desk {
        public void all(List<String> addresses) {
            addresses.forEach(this::mail);
        }
    }

    static class ThroughSuper extends Direct {
        @Override
        public void order() {
            anywhere();
            super.order();
        }
    }

    static class InPrivateListener extends Desk {
        @EventListener
        @SuppressWarnings("UnusedMethod") // Spring calls it.
        private void changed() {
            reload();
        }
    }

    static class InConstructor extends Desk {
        InConstructor() {
            render();
        }
    }

    static class OverloadThatIsNoTask extends Desk {
        public void mail() {
            mail("everybody");
        }
    }

    @MasterOnly(group = "feeds")
    static class OnAnotherMaster extends Desk {
        @Scheduled(fixedDelay = 1000)
        public void poll() {
            settle();
        }
    }

    static class InAnonymousClass extends Desk {
        public Runnable order() {
            return new Runnable() {
                @Override
                public void run() {
                    mail("a");
                }
            };
        }
    }

    static class InInnerClass extends Desk {
        public Runnable close() {
            return new Closing().later();
        }

        class Closing {
            Runnable later() {
                return new Runnable() {
                    @Override
                    public void run() {
                        List.of(1).forEach(day -> helper());
                    }
                };
            }
        }

        private void helper() {
            settle();
        }
    }

    static class ThroughATask extends Desk {
        public void order() {
            confirm();
        }

        @HaTask
        public void confirm() {
            mail("a");
        }
    }

    static class Parent extends Desk {
        @HaTask(delivery = Delivery.DURABLE, then = "close")
        public void split() {
            mail("a");
        }
    }

    static class DurableCallsDurable extends Desk {
        @HaTask(delivery = Delivery.DURABLE)
        public void book(List<String> addresses) {
            addresses.forEach(this::confirm);
        }

        private void confirm(String address) {
            mail(address);
        }
    }

    static class WorkerCallsMaster extends Desk {
        @HaTask(role = Role.WORKER)
        public void close() {
            settle();
        }
    }

    static class InheritedOnSuper extends Desk {
        @HaTask
        public void close() {
            super.settle();
        }
    }

    static class OtherGroup extends Desk {
        @HaTask(role = Role.MASTER, group = "feeds")
        public void close() {
            settle();
        }
    }

    static class OtherLabel extends Desk {
        @HaTask(requires = "ssd")
        public void close() {
            render();
        }
    }

    @HaTask(role = Role.MASTER, group = "accounts")
    static class OtherKey {
        public void transfer(@TaskKey String from, String to) {
            credit(to);
        }

        public void credit(@TaskKey String account) {}
    }

    static class OutsideItsBatch {
        @HaTask
        public void start() {
            split();
        }

        @HaTask(then = "close")
        public void split() {}
    }

    @MasterOnly
    static class TaskOfAMasterOnlyBean extends Desk {
        @HaTask
        @Scheduled(fixedDelay = 1000)
        public void poll() {
            settle();
        }
    }

    static class OverloadAsChild extends Desk {
        @HaTask(name = "mail-all", delivery = Delivery.DURABLE, then = "close")
        public void mail(List<String> addresses) {
            addresses.forEach(this::mail);
        }
    }

    static class DirectOverload extends Desk {
        @HaTask(name = "mail-all")
        public void mail() {
            mail("everybody");
        }
    }

    static class OverloadElsewhere extends Desk {
        @HaTask(name = "settle-days", role = Role.WORKER)
        public void settle(int days) {
            settle();
        }
    }

    static class BesideItsLimit {
        @HaTask
        public void refresh() {
            load();
        }

        @HaTask(limit = @Limit(concurrency = 1))
        @Scheduled(cron = "@daily")
        public void load() {}
    }

    abstract static class Template<T> {
        @HaTask
        public void handle(T value) {
            store(value);
        }

        public abstract void store(T value);
    }

    static class ThroughABridge extends Template<String> {
        @HaTask(delivery = Delivery.DURABLE)
        @Override
        public void store(String value) {}
    }

    @ParameterizedTest
    @CsvSource({
        "Parent, Parent.split() calls mail() on 'this', is durable",
        "DurableCallsDurable, DurableCallsDurable.book() calls mail() on 'this' in confirm(), is durable",
        "WorkerCallsMaster, WorkerCallsMaster.close() calls settle(), has the role MASTER",
        "InheritedOnSuper, InheritedOnSuper.close() calls settle(), has the role MASTER",
        "OtherGroup, OtherGroup.close() calls settle(), has the role MASTER",
        "OtherLabel, OtherLabel.close() calls render(), requires labels",
        "OtherKey, OtherKey.transfer() calls credit(), has the role MASTER",
        "OutsideItsBatch, OutsideItsBatch.start() calls split(), starts a batch",
        "TaskOfAMasterOnlyBean, TaskOfAMasterOnlyBean.poll() calls settle(), has the role MASTER",
        "OverloadAsChild, OverloadAsChild.mail() calls mail(), is durable",
        "DirectOverload, DirectOverload.mail() calls mail(), is durable",
        "OverloadElsewhere, OverloadElsewhere.settle() calls settle(), has the role MASTER",
        "BesideItsLimit, BesideItsLimit.refresh() calls load(), has a limit",
        "ThroughABridge, ThroughABridge.handle() calls store(), is durable",
        "InAnonymousClass, InAnonymousClass.order() calls mail(), is durable",
        "InInnerClass, InInnerClass.close() calls settle() on 'this' in helper(), has the role MASTER",
        "ThroughATask, ThroughATask.confirm() calls mail(), is durable",
        "Direct, Direct.order() calls mail() on 'this', is durable",
        "ThroughHelpers, ThroughHelpers.close() calls settle() on 'this' in finish(), has the role MASTER",
        "InLambda, InLambda.all() calls price(), has the role WORKER",
        "ByReference, ByReference.all() calls mail(), is durable",
        "ThroughSuper, ThroughSuper.order() calls mail(), is durable",
        "InPrivateListener, InPrivateListener.changed() calls reload(), has the role ALL",
        "InConstructor, A constructor of, requires labels",
        "OverloadThatIsNoTask, OverloadThatIsNoTask.mail() calls mail(), is durable",
        "OnAnotherMaster, OnAnotherMaster.poll() calls settle(), has the role MASTER"
    })
    void aCallThatBypassesARequirementIsRefused(String name, String place, String requirement) throws Exception {
        Class<?> type = Class.forName(getClass().getName() + "$" + name);

        assertThatThrownBy(() -> check(type))
                .isInstanceOf(InvalidTaskException.class)
                .hasMessageContainingAll(place, requirement, "@Lazy");
    }

    static class TaskWithHelper extends Desk {
        @HaTask(role = Role.MASTER)
        public void close(int days) {
            List.of(1).forEach(day -> helper());
            if (days > 0) {
                close(days - 1);
            }
        }

        /** This overload is no task, and does not reach the lambda of the task. */
        public void close() {}

        private void helper() {
            settle();
        }
    }

    static class DelegatingOverload extends Desk {
        @HaTask(name = "mail-all", delivery = Delivery.DURABLE)
        public void mail() {
            mail("everybody");
        }
    }

    static class ScheduledOverload extends Desk {
        @HaTask(name = "mail-all", role = Role.MASTER)
        @Scheduled(cron = "@daily")
        public void mail() {
            mail("everybody");
        }
    }

    @HaTask(delivery = Delivery.DURABLE, role = Role.WORKER, requires = "smtp")
    static class OverloadOfADurableClass {
        public void send(String address) {
            send(address, "Hello");
        }

        public void send(String address, String text) {}
    }

    @HaTask(role = Role.MASTER, group = "accounts")
    static class OverloadWithAKey {
        public void credit(@TaskKey String account) {
            credit(account, 1);
        }

        public void credit(@TaskKey String account, int cents) {}
    }

    static class OverloadWithALimit {
        @HaTask(name = "greet", delivery = Delivery.DURABLE)
        public void send() {
            send("Hello");
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(concurrency = 1))
        public void send(String text) {}
    }

    static class TaskWithOnlySettings {
        public void twice() {
            quote("a");
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER)
        public void later() {
            quote("b");
        }

        @HaTask(retry = @Retry(maxAttempts = 3), timeout = "5s", slots = 2)
        public void quote(@TaskKey String share) {}
    }

    static class TaskForAnyNode extends Desk {
        public void twice() {
            anywhere();
        }
    }

    static class Replaced extends Direct {
        @Override
        public void order() {}
    }

    static class LoadsItsCache extends Desk implements InitializingBean {
        @Override
        public void afterPropertiesSet() {
            reload();
        }
    }

    @MasterOnly
    static class OnTheMaster extends Desk {
        @Scheduled(fixedDelay = 1000)
        public void poll() {
            settle();
        }
    }

    @HaTask(role = Role.MASTER)
    static class WholeClass {
        public void close() {
            helper();
        }

        void helper() {
            settle();
        }

        public void settle() {}
    }

    static class SamePlacement extends Desk {
        @HaTask(delivery = Delivery.DURABLE, role = Role.WORKER)
        public void priceLater() {
            price();
            anywhere();
        }

        @HaTask(requires = {"gpu", "ssd"})
        public void renderTwice() {
            render();
        }

        @HaTask(role = Role.ALL)
        public void reset() {
            reload();
        }
    }

    static class SameBatch {
        @HaTask(delivery = Delivery.DURABLE, then = "close")
        public void nightly() {
            split();
        }

        @HaTask(then = "close")
        public void split() {}
    }

    static class Recursive implements Consumer<Integer> {
        @HaTask(delivery = Delivery.DURABLE)
        @Override
        public void accept(Integer depth) {
            List.of(depth - 1).forEach(this::descend);
        }

        private void descend(int depth) {
            ((Consumer<Integer>) this).accept(depth);
        }
    }

    static class ExtendsATask extends Desk {
        @HaTask(delivery = Delivery.DURABLE)
        @Override
        public void mail(String address) {
            super.mail(address);
        }

        /** The overridden implementation is not the task. */
        @HaTask
        public void plainMail() {
            super.mail("a");
        }
    }

    static class PrivateNamesake {
        @HaTask
        public void order() {
            mail();
        }

        private void mail() {}
    }

    static class HidesANamesake extends PrivateNamesake {
        @HaTask(delivery = Delivery.DURABLE)
        public void mail() {}
    }

    static class ProxyInAnonymousClass extends Desk {
        public Runnable later(Desk proxy) {
            List.of("a").forEach(address -> proxy.mail(address));
            return new Runnable() {
                @Override
                public void run() {
                    anywhere();
                    proxy.settle();
                }
            };
        }
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                SamePlacement.class,
                SameBatch.class,
                Recursive.class,
                ExtendsATask.class,
                HidesANamesake.class,
                ProxyInAnonymousClass.class,
                TaskWithHelper.class,
                DelegatingOverload.class,
                ScheduledOverload.class,
                OverloadOfADurableClass.class,
                OverloadWithAKey.class,
                OverloadWithALimit.class,
                TaskWithOnlySettings.class,
                TaskForAnyNode.class,
                Replaced.class,
                LoadsItsCache.class,
                OnTheMaster.class,
                WholeClass.class
            })
    void aCallThatMeetsTheRequirementsOfItsTaskIsAccepted(Class<?> type) {
        assertThatNoException().isThrownBy(() -> check(type));
    }

    private static void check(Class<?> type) {
        // As in the topology primary-backup, where the master executes each task.
        Tasks.factory(role -> role == Role.ANY ? Role.MASTER : role)
                .checkCallsOnThis("desk", type, type.getAnnotation(MasterOnly.class));
    }
}
