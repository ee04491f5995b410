package com.example.neighbour;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;

/** Calls a task until the load balancer has chosen two different nodes. */
@Configuration(proxyBeanMethods = false)
@Profile("tasks")
class Tasks {

    static class Desk {

        @HaTask(retry = @Retry)
        public long processId() {
            return ProcessHandle.current().pid();
        }
    }

    @Bean
    Desk desk() {
        return new Desk();
    }

    @Bean
    Probe executingNodes(Desk desk) {
        return () -> {
            Set<Long> processes = new HashSet<>();
            while (processes.size() < 2) {
                processes.add(desk.processId());
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
            return processes.size();
        };
    }
}
