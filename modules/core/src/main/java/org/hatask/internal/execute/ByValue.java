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
public final class ByValue {

    private static final Logger log = LoggerFactory.getLogger(ByValue.class);

    private final ArgumentCodec codec;
    private final boolean warnOfChanges;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    /**
     * @param warnOfChanges whether to tell, once for each, which arguments a method changes: its caller never sees that. Takes time in every
     *     call that is executed here
     */
    public ByValue(ArgumentCodec codec, boolean warnOfChanges) {
        this.codec = codec;
        this.warnOfChanges = warnOfChanges;
    }

    /**
     * What a call hands over, as it is now.
     *
     * @throws TaskArgumentException when something of it cannot travel
     */
    public Arguments arguments(TaskDefinition task, @Nullable Object[] given) {
        return new Arguments(task, given, areShared(given) ? null : codec.writeArguments(task, given));
    }

    private boolean areShared(@Nullable Object[] arguments) {
        for (Object argument : arguments) {
            if (!codec.mayBeShared(argument)) {
                return false;
            }
        }
        return true;
    }

    /** The arguments of one call. Each attempt gets them as they were when it was made. */
    public final class Arguments implements ArgumentSource {

        private final TaskDefinition task;
        private final @Nullable Object[] given;
        private volatile byte @Nullable [] written;
        private final boolean areShared;

        private Arguments(TaskDefinition task, @Nullable Object[] given, byte @Nullable [] written) {
            this.task = task;
            this.given = given;
            this.written = written;
            this.areShared = written == null;
        }

        /** Returns a hash of the arguments. Objects of the application count by identity, because their {@code hashCode} may fail. */
        @Override
        public int hash() {
            if (!areShared) {
                return Arrays.hashCode(written);
            }
            int hash = 1;
            for (Object argument : given) {
                boolean simple = argument instanceof String || argument instanceof Number;
                hash = 31 * hash + (simple ? Objects.hashCode(argument) : System.identityHashCode(argument));
            }
            return hash;
        }

        /** For an attempt on another node. */
        public byte[] written() {
            byte[] json = written;
            if (json == null) {
                json = codec.writeArguments(task, given);
                written = json;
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
            return areShared ? given : codec.readArguments(task, written());
        }
    }

    /** The outcome of an attempt on this node, as its caller would get it from another. */
    public Outcome returned(TaskDefinition task, Outcome outcome) {
        if (outcome instanceof Outcome.Failed failed && !task.async()) {
            showCaller(failed.error());
        }
        if (!(outcome instanceof Outcome.Succeeded succeeded) || codec.mayBeShared(succeeded.value())) {
            return outcome;
        }
        try {
            return new Outcome.Succeeded(codec.readResult(task, codec.writeResult(task, succeeded.value())));
        } catch (TaskResultException e) {
            return new Outcome.Succeeded(null, e);
        }
    }

    /** Replaces the executor's frames in the stack trace with those of the current thread, as for an exception from another node. */
    private static void showCaller(Throwable error) {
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
    public Callable<@Nullable Object> watched(
            TaskDefinition task, @Nullable Object[] arguments, Callable<@Nullable Object> call) {
        if (!warnOfChanges || areShared(arguments)) {
            return call;
        }
        return () -> {
            List<byte[]> before = each(task, arguments);
            try {
                return call.call();
            } finally {
                List<byte[]> after = each(task, arguments);
                for (int i = 0; i < arguments.length; i++) {
                    if (!Arrays.equals(before.get(i), after.get(i))) {
                        tellOfChange(task, task.method().getParameters()[i].getName());
                    }
                }
            }
        };
    }

    private List<byte[]> each(TaskDefinition task, @Nullable Object[] arguments) {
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

    private void tellOfChange(TaskDefinition task, String argument) {
        if (warned.add(task.name() + " " + argument)) {
            log.warn(
                    "Task {} changes its argument '{}', which is a copy: its caller does not see that, on any node. Let it return what"
                            + " the caller needs. (ha.dispatch.warn-of-changed-arguments)",
                    task,
                    argument);
        }
    }
}
