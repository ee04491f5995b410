package org.hatask.internal.link;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.ArgumentMatchers.anyString;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;
import static org.mockito.Mockito.withSettings;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.hatask.Balance;
import org.hatask.Delivery;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.TaskResultException;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.BalanceSettings;
import org.hatask.internal.definition.DirectSettings;
import org.hatask.internal.definition.FlowSettings;
import org.hatask.internal.definition.Placement;
import org.hatask.internal.definition.RetrySettings;
import org.hatask.internal.definition.ScheduleSettings;
import org.hatask.internal.definition.Signature;
import org.hatask.internal.definition.StoredSettings;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;

/** Provides tasks from string to string, whose behaviour the test defines. */
final class TestTasks {

    static final TaskDefinition ECHO = task("echo", "String(String)");

    /** The received attempts, in order. */
    final List<Attempt> executed = new CopyOnWriteArrayList<>();

    final List<String> cancelled = new CopyOnWriteArrayList<>();
    final List<String> abandoned = new CopyOnWriteArrayList<>();
    final Map<String, BiFunction<Attempt, String, CompletableFuture<Outcome>>> behaviours = new ConcurrentHashMap<>();
    final TaskExecutor executor = mock(TaskExecutor.class, withSettings().stubOnly());
    final TaskReceiver receiver;

    TestTasks(TaskDefinition... definitions) {
        behaviours.put("echo", (attempt, argument) -> succeeded(argument));
        RunningAttempts attempts = mock(RunningAttempts.class, withSettings().stubOnly());
        when(executor.attempts()).thenReturn(attempts);
        when(executor.callerContext()).thenReturn(new NoContext());
        doAnswer(call -> {
                    Attempt attempt = call.getArgument(0);
                    executed.add(attempt);
                    Supplier<Object[]> arguments = call.getArgument(1);
                    return behaviours
                            .get(attempt.task().name())
                            .apply(attempt, (String) arguments.get()[0])
                            .thenAccept(call.<Consumer<Outcome>>getArgument(2));
                })
                .when(executor)
                .submitRemote(any(), any(), any());
        doAnswer(call -> cancelled.add(call.getArgument(0) + "#" + call.getArgument(1)))
                .when(attempts)
                .cancel(anyString(), anyInt(), anyString());
        doAnswer(call -> {
                    Predicate<Attempt> whose = call.getArgument(0);
                    executed.stream()
                            .filter(whose)
                            .forEach(attempt -> abandoned.add(attempt.taskId() + "#" + attempt.number()));
                    return null;
                })
                .when(attempts)
                .stopForDepartedCaller(any());
        TaskRegistry registry = new TaskRegistry(definitions.length == 0 ? List.of(ECHO) : List.of(definitions));
        receiver = new TaskReceiver(() -> registry, new Codec(), executor);
    }

    static CompletableFuture<Outcome> succeeded(String value) {
        return CompletableFuture.completedFuture(new Outcome.Succeeded(value));
    }

    static TaskDefinition task(String name, String signature) {
        try {
            return new TaskDefinition(
                    name,
                    new Signature(
                            "bean",
                            String.class.getMethod("trim"),
                            List.of(String.class),
                            String.class,
                            signature,
                            false,
                            Set.of()),
                    Delivery.DIRECT,
                    new Placement(
                            Role.ANY,
                            "",
                            Set.of(),
                            OffRole.FORWARD,
                            new BalanceSettings(Balance.ROUND_ROBIN, BalanceSettings.NO_KEY)),
                    new FlowSettings(0, null, BalanceSettings.NO_KEY, 0),
                    new RetrySettings(
                            1, Duration.ZERO, 1, Duration.ZERO, 0, List.of(), List.of(), false, NodeLoss.RERUN),
                    new DirectSettings(Duration.ofMinutes(1), Duration.ofSeconds(1), false, false),
                    new StoredSettings(TaskDefinition.NO_LIMIT, TaskDefinition.NO_LIMIT, null, null, null, null, 0),
                    new ScheduleSettings(false, List.of(), Duration.ZERO, Misfire.RUN_ONCE));
        } catch (NoSuchMethodException e) {
            throw new AssertionError(e);
        }
    }

    /** Encodes a value as {@link Codec} does. */
    static byte[] bytes(String value) {
        return value.getBytes(StandardCharsets.UTF_8);
    }

    static Attempt attempt(String taskId) {
        return attempt(ECHO, taskId, Duration.ofSeconds(30));
    }

    static Attempt attempt(TaskDefinition task, String taskId, Duration remaining) {
        return new Attempt(task, taskId, 1, 7, System.nanoTime() + remaining.toNanos(), "ignored");
    }

    static Outcome get(CompletableFuture<Outcome> outcome) {
        return outcome.orTimeout(20, TimeUnit.SECONDS).join().decode();
    }

    /** Encodes strings as UTF-8. Reading the result "slow to read" takes a minute, and the value "error in X" makes step X fail. */
    static final class Codec extends TaskCodec {

        private static final String LOST = "lost: ";

        Codec() {
            super(Integer.MAX_VALUE, List.of(), value -> false, List.of());
        }

        @Override
        public byte[] writeArguments(TaskDefinition task, Object[] arguments) {
            return bytes((String) arguments[0]);
        }

        @Override
        public Object[] readArguments(TaskDefinition task, byte[] json) {
            return new Object[] {string(json)};
        }

        @Override
        public byte[] writeResult(TaskDefinition task, Object result) {
            breakOn("result", (String) result);
            return bytes((String) result);
        }

        @Override
        public byte[] writeLostResult(String why) {
            return bytes(LOST + why);
        }

        @Override
        public boolean isImmutable(Object value) {
            return true;
        }

        @Override
        public Object readResult(TaskDefinition task, byte[] json) {
            if (string(json).startsWith(LOST)) {
                throw new TaskResultException(string(json), task.name(), null, null, null);
            }
            breakOn("answer", string(json));
            if (string(json).equals("slow to read")) {
                try {
                    Thread.sleep(60_000);
                } catch (InterruptedException e) {
                    return "interrupted";
                }
            }
            return string(json);
        }

        /** Simulates application code that throws an {@link Error}. */
        private static void breakOn(String where, String text) {
            if (text.equals("error in " + where)) {
                throw new NoClassDefFoundError(where);
            }
        }

        @Override
        public byte[] writeError(TaskDefinition task, Outcome.Failed failure) {
            return bytes(failure.error().getMessage());
        }

        @Override
        public Outcome.Failed readError(TaskDefinition task, byte[] json, String nodeId) {
            return Outcome.Failed.of(new IllegalStateException(nodeId + ": " + string(json)));
        }

        private static String string(byte[] bytes) {
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }
}
