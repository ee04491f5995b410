package org.hatask.internal.durable;

import static org.hatask.internal.durable.submit.CallChecker.requireArgument;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.hatask.DurableTask;
import org.hatask.TaskSubmission;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.durable.submit.Submission;
import org.hatask.internal.durable.submit.SubmitOptions;
import org.jspecify.annotations.Nullable;

/** Collects the application's options for one call. A submission does not change the instance. Not thread-safe. */
final class PreparedSubmission implements TaskSubmission {

    private static final int MAX_IDEMPOTENCY_KEY_LENGTH = 200;

    private final Submitter submitter;
    private final CheckedCall call;
    private @Nullable String idempotencyKey;
    private boolean replacesWaiting;
    private Duration delay = Duration.ZERO;
    private @Nullable Instant startTime;
    private @Nullable Duration timeToLive;
    private int priority;

    PreparedSubmission(Submitter submitter, CheckedCall call) {
        this.submitter = submitter;
        this.call = call;
        this.priority = call.task().flow().priority();
    }

    static PreparedSubmission of(TaskSubmission submission) {
        if (submission instanceof PreparedSubmission prepared) {
            return prepared;
        }
        requireArgument(submission, "submission");
        throw new IllegalArgumentException("A submission must be created by HaTasks.prepare(…), but this one is a "
                + submission.getClass().getName() + ".");
    }

    @Override
    public TaskSubmission idempotencyKey(String newIdempotencyKey) {
        requireArgument(newIdempotencyKey, "idempotency key");
        if (newIdempotencyKey.isEmpty() || newIdempotencyKey.length() > MAX_IDEMPOTENCY_KEY_LENGTH) {
            throw new IllegalArgumentException("An idempotency key must have 1 to " + MAX_IDEMPOTENCY_KEY_LENGTH
                    + " characters, not " + newIdempotencyKey.length() + ".");
        }
        idempotencyKey = newIdempotencyKey;
        return this;
    }

    @Override
    public TaskSubmission startAfter(Duration newDelay) {
        requireArgument(newDelay, "delay of a task");
        delay = SubmitOptions.checkDelay(newDelay);
        startTime = null;
        return this;
    }

    @Override
    public TaskSubmission startAt(Instant time) {
        requireArgument(time, "start time of a task");
        startTime = time;
        return this;
    }

    @Override
    public TaskSubmission timeToLive(Duration time) {
        requireArgument(time, "time to live");
        timeToLive = SubmitOptions.checkTimeToLive(time);
        return this;
    }

    @Override
    public TaskSubmission priority(int newPriority) {
        TaskFlow.checkPriority(newPriority);
        priority = newPriority;
        return this;
    }

    @Override
    public TaskSubmission replaceWaiting() {
        replacesWaiting = true;
        return this;
    }

    @Override
    public DurableTask submit() {
        return submitter.submitOrStage(List.of(toSubmission())).get(0).view();
    }

    Submission toSubmission() {
        return submitter.fromCurrentThread(
                call, new SubmitOptions(idempotencyKey, replacesWaiting, delay, startTime, timeToLive, priority));
    }
}
