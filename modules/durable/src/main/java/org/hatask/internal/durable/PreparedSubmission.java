package org.hatask.internal.durable;

import static org.hatask.internal.durable.submit.CallChecker.requireArgument;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.hatask.DurableTask;
import org.hatask.HaTasks;
import org.hatask.TaskSubmission;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.durable.submit.Submission;
import org.hatask.internal.durable.submit.SubmitOptions;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Collects the application's options for one call, and keeps the context in which the call was prepared. A submission does not change the options. Not thread-safe. */
final class PreparedSubmission implements TaskSubmission {

    private static final int MAX_IDEMPOTENCY_KEY_LENGTH = 200;

    private final Submitter submitter;
    private final CheckedCall call;
    private final String context;
    private final Thread preparedOn = Thread.currentThread();
    private @Nullable String idempotencyKey;
    private boolean sharesKey;
    private boolean replacesWaiting;
    private Duration delay = Duration.ZERO;
    private @Nullable Instant startTime;
    private @Nullable Duration timeToLive;
    private int priority;

    /** The user and the values of the first thread that has passed this call to {@link HaTasks#submitAll}. */
    private @Nullable String firstSubmitter;

    PreparedSubmission(Submitter submitter, CheckedCall call) {
        this.submitter = submitter;
        this.call = call;
        this.context = submitter.captureValues(call);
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
        sharesKey = false;
        return this;
    }

    @Override
    public TaskSubmission sharedIdempotencyKey(String newIdempotencyKey) {
        idempotencyKey(newIdempotencyKey);
        sharesKey = true;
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
        Submission submission = submitter.fromCurrentThread(call, options(), context, any -> true);
        return submitter.submitOrStage(List.of(submission)).get(0).view();
    }

    @Override
    public Mono<Void> submitReactive() {
        SubmitOptions options = options();
        return submitter
                .contexts()
                .deferCall(subscriber -> submitter.submitReactive(
                        submitter.fromCurrentThread(call, options, context, any -> true), subscriber))
                .then();
    }

    /**
     * Returns the submission for {@link HaTasks#submitAll}. After a loop over tenants, the thread still has one of them, so a conflict is
     * expected. But another thread may have prepared the call with a default or an inherited value that the application never meant.
     * And a call that is submitted again for another tenant would run twice for the prepared one.
     */
    Submission toSubmissionOfMany() {
        return submitter.fromCurrentThread(
                call, options(), context, own -> !preparedOn.equals(Thread.currentThread()) || hadOtherSubmitter(own));
    }

    private boolean hadOtherSubmitter(String own) {
        if (firstSubmitter == null) {
            firstSubmitter = own;
        }
        return submitter.contexts().findConflict(firstSubmitter, own).isPresent();
    }

    private SubmitOptions options() {
        return new SubmitOptions(idempotencyKey, sharesKey, replacesWaiting, delay, startTime, timeToLive, priority);
    }
}
