package org.hatask.internal.execute;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands arguments and results over by value also where caller and method are on one node: what the one does to an object, the other does
 * not see, as it would not on another node. Only what nobody can change passes as it is. Thread-safe.
 */
public final class ValueCopier {

    private static final Logger log = LoggerFactory.getLogger(ValueCopier.class);

    private final ArgumentCodec codec;
    private final boolean warnOnChanges;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    /**
     * @param warnOfChanges whether to tell, once for each, which arguments a method changes: its caller never sees that. Takes time in every
     *     call that is executed here
     */
    public ValueCopier(ArgumentCodec codec, boolean warnOfChanges) {
        this.codec = codec;
        this.warnOnChanges = warnOfChanges;
    }

    /**
     * What a call hands over, as it is now.
     *
     * @throws TaskArgumentException when something of it cannot travel
     */
    public ArgumentSnapshot snapshot(TaskDefinition task, @Nullable Object[] given) {
        return new ArgumentSnapshot(task, given, areImmutable(given) ? null : codec.writeArguments(task, given));
    }

    private boolean areImmutable(@Nullable Object[] arguments) {
        for (Object argument : arguments) {
            if (!codec.isImmutable(argument)) {
                return false;
            }
        }
        return true;
    }

    /** The arguments of one call. Each attempt gets them as they were when it was made. */
    public final class ArgumentSnapshot implements ArgumentSource {

        private final TaskDefinition task;
        private final @Nullable Object[] original;
        private volatile byte @Nullable [] serialized;
        private final boolean immutable;

        private ArgumentSnapshot(TaskDefinition task, @Nullable Object[] given, byte @Nullable [] written) {
            this.task = task;
            this.original = given;
            this.serialized = written;
            this.immutable = written == null;
        }

        /** Returns a hash of the arguments. Objects of the application count by identity, because their {@code hashCode} may fail. */
        @Override
        public int hash() {
            if (!immutable) {
                return Arrays.hashCode(serialized);
            }
            int hash = 1;
            for (Object argument : original) {
                boolean simple = argument instanceof String || argument instanceof Number;
                hash = 31 * hash + (simple ? Objects.hashCode(argument) : System.identityHashCode(argument));
            }
            return hash;
        }

        /** For an attempt on another node. */
        public byte[] serialized() {
            byte[] json = serialized;
            if (json == null) {
                json = codec.writeArguments(task, original);
                serialized = json;
            }
            return json;
        }

        /**
         * For an attempt on this node.
         *
         * @throws CodecException as it would on another
         */
        @Override
        public @Nullable Object[] get() {
            return immutable ? original : codec.readArguments(task, serialized());
        }
    }

    /** The outcome of an attempt on this node, as its caller would get it from another. */
    public Outcome copyOutcome(TaskDefinition task, Outcome outcome) {
        if (outcome instanceof Outcome.Failed failed && !task.async()) {
            appendCallerFrames(failed.error());
        }
        if (!(outcome instanceof Outcome.Succeeded succeeded) || codec.isImmutable(succeeded.value())) {
            return outcome;
        }
        try {
            return new Outcome.Succeeded(codec.readResult(task, codec.writeResult(task, succeeded.value())));
        } catch (TaskResultException e) {
            return new Outcome.Succeeded(null, e);
        }
    }

    /** Replaces the executor's frames in the stack trace with those of the current thread, as for an exception from another node. */
    private static void appendCallerFrames(Throwable error) {
        List<StackTraceElement> thrown = Arrays.asList(error.getStackTrace());
        List<StackTraceElement> ofTask = thrown.stream()
                .takeWhile(frame -> !frame.getClassName().equals(TaskInvoker.class.getName()))
                .toList();
        if (ofTask.size() < thrown.size()) {
            Stream<StackTraceElement> ofCaller =
                    Arrays.stream(new Throwable().getStackTrace()).skip(2);
            error.setStackTrace(Stream.concat(ofTask.stream(), ofCaller).toArray(StackTraceElement[]::new));
        }
    }

    /** The call of a method with these arguments; changes of them are told afterwards, if that is wanted. */
    public Callable<@Nullable Object> detectChanges(
            TaskDefinition task, @Nullable Object[] arguments, Callable<@Nullable Object> call) {
        if (!warnOnChanges || areImmutable(arguments)) {
            return call;
        }
        return () -> {
            List<byte[]> before = serializeEach(task, arguments);
            try {
                return call.call();
            } finally {
                List<byte[]> after = serializeEach(task, arguments);
                for (int i = 0; i < arguments.length; i++) {
                    if (!Arrays.equals(before.get(i), after.get(i))) {
                        logChange(task, task.method().getParameters()[i].getName());
                    }
                }
            }
        };
    }

    private List<byte[]> serializeEach(TaskDefinition task, @Nullable Object[] arguments) {
        List<byte[]> each = new ArrayList<>();
        for (int i = 0; i < arguments.length; i++) {
            @Nullable Object[] alone = new @Nullable Object[arguments.length];
            alone[i] = arguments[i];
            try {
                each.add(codec.writeArguments(task, alone));
            } catch (TaskArgumentException e) {
                each.add(new byte[0]); // What cannot travel was put in by the method.
            }
        }
        return each;
    }

    private void logChange(TaskDefinition task, String argument) {
        if (warned.add(task.name() + " " + argument)) {
            log.warn(
                    "Task {} changes its argument '{}', which is a copy: its caller does not see that, on any node. Let it return what"
                            + " the caller needs. (ha.dispatch.warn-of-changed-arguments)",
                    task,
                    argument);
        }
    }
}
