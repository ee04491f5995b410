package org.hatask.annotations;

import java.util.Map;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;

/** The beans with the annotations of Spring 7. */
@Configuration(proxyBeanMethods = false)
@EnableResilientMethods(proxyTargetClass = true)
@Import(Spring7.Helper.class)
class Spring7 {

    static final Map<Class<?>, Class<?>> TASK_CLASSES =
            Map.of(Retried.class, DurableRetried.class, Limited.class, DurableLimited.class);

    @HaTask
    static class Retried {

        @Autowired
        private Helper helper;

        @Retryable(delay = 0)
        public void spring7Retry(String id) throws Exception {
            Probe.run(id);
        }

        @Retryable(delayString = "1h")
        public void spring7LongPause(String id) throws Exception {
            Probe.run(id);
        }

        public void spring7Nested(String id) throws Exception {
            helper.work(id);
        }

        @ConcurrencyLimit(1)
        public void limitedMethod(String id) throws Exception {
            Probe.run(id);
        }
    }

    @HaTask
    @ConcurrencyLimit(limitString = "${test.concurrency-limit:1}")
    static class Limited {

        public void limitedFirst(String id) throws Exception {
            Probe.run(id);
        }

        public void limitedSecond(String id) throws Exception {
            Probe.run(id);
        }
    }

    @HaTask(delivery = Delivery.DURABLE)
    static class DurableRetried extends Retried {}

    @HaTask(delivery = Delivery.DURABLE)
    static class DurableLimited extends Limited {}

    static class Helper {

        @Retryable(delay = 0)
        public void work(String id) throws Exception {
            Probe.run(id);
        }
    }
}
