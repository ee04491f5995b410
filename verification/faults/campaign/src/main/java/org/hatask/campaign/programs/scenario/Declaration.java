package org.hatask.campaign.programs.scenario;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.hatask.NodeLoss;
import org.hatask.Role;

/**
 * The attributes of one task name. The nodes get them as properties, so a few annotated methods serve all seeds.
 *
 * @param maxAttempts 1 if the task declares no retry
 * @param ownSlots 0 if the task shares the slots of the node
 * @param isParent whether the tasks that it submits form a batch
 */
public record Declaration(
        Method method,
        Role role,
        int maxAttempts,
        NodeLoss onNodeLoss,
        Optional<Duration> timeout,
        int ownSlots,
        Optional<Limit> limit,
        boolean isParent) {

    /** The most slots of one name with Spring Boot's default connection pool. All names together share twice as many. */
    public static final int DEFAULT_SLOTS = 4;

    /** The most tasks of one run of {@link Method#BULK}. */
    public static final int BULK_SIZE = 10;

    /** The name of the task that runs when a batch has finished. */
    public static final String THEN = "then";

    /** The name of the task that runs after each permanent failure. */
    public static final String FAILURE_HANDLER = "handler";

    /** The name of the task that has the schedules. */
    public static final String SCHEDULED = "scheduled";

    /** The annotated methods. Properties can neither add a transaction nor a key, so each combination has its own methods. */
    public enum Method {
        PLAIN_A(false, false),
        PLAIN_B(false, false),
        TRANSACTIONAL_A(true, false),
        TRANSACTIONAL_B(true, false),
        KEYED_A(false, true),
        KEYED_B(false, true),
        KEYED_TRANSACTIONAL(true, true),

        // Only aimed rounds use these.
        AIMED(false, false),
        AIMED_TRANSACTIONAL(true, false),
        AIMED_BAD_NODE(false, false),
        AIMED_PARENT(false, false),
        AIMED_SINGLE(false, false),
        AIMED_RATE(false, false),
        AIMED_KEYED_RATE(false, true),
        AIMED_OTHER_RATE(false, false),
        AIMED_ORDERED_A(false, true),
        AIMED_ORDERED_B(false, true),
        AIMED_PER_KEY_A(false, true),
        AIMED_PER_KEY_B(false, true),
        AIMED_WITHOUT_RERUN(false, false),
        AIMED_TIMEOUT(false, false),
        AIMED_HANGING(false, false),
        AIMED_BACKLOG(false, false),
        // All rounds use these.
        BULK(true, false),
        BULK_PARENT(false, false);

        private final boolean transactional;
        private final boolean keyed;

        Method(boolean transactional, boolean keyed) {
            this.transactional = transactional;
            this.keyed = keyed;
        }

        public boolean isKeyed() {
            return keyed;
        }

        /** Returns whether each seed gives the method the same attributes. */
        public boolean isFixed() {
            return compareTo(AIMED) >= 0;
        }
    }

    /**
     * @param concurrency 0 for no such limit
     * @param startsPerSecond 0 for no such limit
     */
    public record Limit(String name, int concurrency, int startsPerSecond, boolean perKey, boolean ordered) {

        /** Returns the name of the tasks that count against each other, which is that of the limit or of one of its keys. */
        public String scope(String key) {
            return perKey || ordered ? name + "/" + key : name;
        }

        /** Returns how many tasks of one scope may run at a time. */
        public int runningAtMost() {
            if (ordered) {
                return 1;
            }
            return concurrency > 0 ? concurrency : Integer.MAX_VALUE;
        }

        private List<String> properties() {
            String prefix = "ha.limits." + name + ".";
            if (ordered) {
                return List.of(prefix + "ordered=true");
            }
            String value = concurrency > 0 ? "concurrency=" + concurrency : "rate=" + startsPerSecond + "/1s";
            return List.of(prefix + value, prefix + "per-key=" + perKey);
        }
    }

    public String name() {
        return method.name();
    }

    public boolean isTransactional() {
        return method.transactional;
    }

    public boolean isBulk() {
        return method == Method.BULK;
    }

    public boolean isOrdered() {
        return limit.filter(Limit::ordered).isPresent();
    }

    /** Returns whether a running task keeps other tasks from starting, through a concurrency limit or an order. */
    public boolean holdsALimit() {
        return limit.filter(declared -> declared.runningAtMost() < Integer.MAX_VALUE)
                .isPresent();
    }

    /** Returns how many tasks of this name one node runs at a time. */
    public int slots() {
        return ownSlots > 0 ? ownSlots : DEFAULT_SLOTS;
    }

    List<String> properties() {
        String prefix = "ha.tasks[" + name() + "].";
        List<String> properties =
                new ArrayList<>(List.of(prefix + "role=" + role, prefix + "on-node-loss=" + onNodeLoss));
        if (maxAttempts > 1) {
            properties.add(prefix + "retry.max-attempts=" + maxAttempts);
            // A claim that a slow node has prepared before a timeout must not meet the next attempt of a hanging task.
            properties.add(prefix + "retry.delay=" + (method == Method.AIMED_HANGING ? "2s" : "200ms"));
            properties.add(prefix + "retry.max-delay=2s");
        }
        timeout.ifPresent(time -> properties.add(prefix + "timeout=" + time.toMillis() + "ms"));
        if (ownSlots > 0) {
            properties.add(prefix + "slots=" + ownSlots);
        }
        limit.ifPresent(declared -> {
            properties.add(prefix + "limit.name=" + declared.name());
            properties.addAll(declared.properties());
        });
        if (isParent) {
            properties.add(prefix + "then=" + THEN);
        }
        return properties;
    }
}
