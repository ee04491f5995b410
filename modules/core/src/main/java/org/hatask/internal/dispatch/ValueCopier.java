package org.hatask.internal.dispatch;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.TaskInvoker;
import org.jspecify.annotations.Nullable;

/**
 * Copies the arguments and results of local calls (those that the calling node executes itself) by serializing them, so
 * that a local call behaves like a remote call: the caller and the method never see each other's changes to an object.
 * Immutable scalars are not copied. Thread-safe.
 */
public record ValueCopier(TaskCodec codec) {

    /**
     * Captures the current state of a call's arguments.
     *
     * @throws TaskArgumentException if an argument is not serializable
     */
    public ArgumentSnapshot snapshot(TaskDefinition task, @Nullable Object[] original) {
        boolean immutable = Arrays.stream(original).allMatch(codec::isImmutable);
        return immutable
                ? new ArgumentSnapshot(task, original, null)
                : new ArgumentSnapshot(task, new Object[0], codec.writeArguments(task, original));
    }

    /** The arguments of one call. Every attempt receives them in the state that they had when the call was made. */
    public final class ArgumentSnapshot {

        private final TaskDefinition task;

        /** Empty unless the arguments are immutable, so that a waiting call keeps only its copy. */
        private final @Nullable Object[] original;

        private volatile byte @Nullable [] serialized;
        private final boolean immutable;

        private ArgumentSnapshot(TaskDefinition task, @Nullable Object[] original, byte @Nullable [] serialized) {
            this.task = task;
            this.original = original;
            this.serialized = serialized;
            this.immutable = serialized == null;
        }

        /** Estimates the bytes that the snapshot holds. Of the immutable values, only a string can be large. */
        long size() {
            byte[] json = serialized;
            long size = json == null ? 0 : json.length;
            for (Object argument : original) {
                size += argument instanceof String text ? text.length() : 0;
            }
            return size;
        }

        /** Returns the serialized arguments, for an attempt on another node. */
        public byte[] serialized() {
            byte[] json = serialized;
            if (json == null) {
                json = codec.writeArguments(task, original);
                serialized = json;
            }
            return json;
        }

        /**
         * Returns the arguments for an attempt on this node.
         *
         * @throws CodecException if deserialization fails, as on another node
         */
        public @Nullable Object[] get() {
            return immutable ? original : codec.readArguments(task, serialized());
        }
    }

    /** Copies the result of a local attempt. An exception is not copied; in a blocking call, it gets the caller's stack frames. */
    public Outcome copyOutcome(TaskDefinition task, Outcome outcome) {
        if (outcome instanceof Outcome.Failed failed && !task.signature().async()) {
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

    /**
     * Replaces the executor's frames in the stack trace with those of the current thread, as for an exception from
     * another node.
     */
    private static void appendCallerFrames(Throwable error) {
        List<StackTraceElement> thrown = Arrays.asList(error.getStackTrace());
        List<StackTraceElement> taskFrames = thrown.stream()
                .takeWhile(frame -> !frame.getClassName().equals(TaskInvoker.class.getName()))
                .toList();
        if (taskFrames.size() < thrown.size()) {
            Stream<StackTraceElement> callerFrames =
                    Arrays.stream(new Throwable().getStackTrace()).skip(2);
            error.setStackTrace(Stream.concat(taskFrames.stream(), callerFrames).toArray(StackTraceElement[]::new));
        }
    }
}
