package org.hatask.trouble;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.hatask.Balance;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A test application whose tasks fail in different ways. A separate package keeps this class out of the sample's component scan. */
@SpringBootApplication
public class TroubleNode {

    public static void main(String[] args) {
        SpringApplication.run(TroubleNode.class, args);
    }

    @Component("trouble")
    public static class Tasks {

        private final CompletableFuture<Void> never = new CompletableFuture<>();
        private final String node;

        Tasks(@Value("${ha.node.id}") String node) {
            this.node = node;
        }

        @HaTask
        public void failsOnN2() {
            if (node.equals("n2")) {
                throw new IllegalStateException("disk full");
            }
        }

        /** Has the role {@code ALL}, so that n2 gets the calls although it is marked as failing. */
        @HaTask(role = Role.ALL, timeout = "300ms")
        public void timesOutOnN2() throws InterruptedException, ExecutionException {
            if (node.equals("n2")) {
                never.get();
            }
        }

        @HaTask(retry = @Retry(maxAttempts = 5, delay = "1ms"))
        public void fails() {
            throw new IllegalStateException("as it was told");
        }

        @HaTask(timeout = "6s", slowAfter = "100ms")
        public void hangs() throws InterruptedException, ExecutionException {
            never.get();
        }

        @HaTask(balance = Balance.LOCAL_FIRST)
        public void ignoresInterrupts() {
            never.join();
        }

        @HaTask(role = Role.MASTER)
        public void forTheMaster() {}

        @HaTask(delivery = Delivery.DURABLE)
        public void durable() {}
    }

    @RestController
    static class Callers {

        private final Tasks tasks;

        Callers(Tasks tasks) {
            this.tasks = tasks;
        }

        /** Ignores the results of the calls. */
        @PostMapping("/call/{task}/{times}")
        void call(@PathVariable String task, @PathVariable int times) throws NoSuchMethodException {
            Method method = Tasks.class.getMethod(task);
            for (int i = 0; i < times; i++) {
                new Thread(new FutureTask<>(() -> method.invoke(tasks))).start();
            }
        }
    }
}
