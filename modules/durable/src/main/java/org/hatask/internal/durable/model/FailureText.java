package org.hatask.internal.durable.model;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.text.OneLine;

/** Describes an exception for operators. The root cause comes early, because the store and the status shorten the text. */
public final class FailureText {

    /** Leaves room for the wrapper's message, which often names the affected order or URL. */
    private static final int MAX_ROOT_CAUSE = 300;

    private FailureText() {}

    /** Returns {@code class: root cause; message}, or the exception's own text if it has no cause. */
    public static String of(Throwable error) {
        List<Throwable> chain = Outcome.Failed.of(error).causes().toList();
        // The methods join() and get() of a cancelled future wrap its exception in one that has only their name as its
        // message.
        if (chain.size() > 1 && chain.stream().allMatch(CancellationException.class::isInstance)) {
            return chain.getLast().toString();
        }
        if (chain.size() == 1) {
            return error.toString();
        }
        Throwable root = chain.get(chain.size() - 1);
        try {
            String message = withoutCause(Objects.requireNonNullElse(error.getMessage(), ""), root);
            return error.getClass().getName() + ": "
                    + (message.isEmpty()
                            ? root.toString()
                            : OneLine.of(root.toString(), MAX_ROOT_CAUSE) + "; " + message);
        } catch (RuntimeException | LinkageError | StackOverflowError e) {
            return error.toString(); // The application's getMessage or toString has thrown.
        }
    }

    /** Removes the text of the cause, which many wrappers append to their message. */
    private static String withoutCause(String message, Throwable cause) {
        for (String text : List.of(cause.toString(), String.valueOf(cause.getMessage()))) {
            if (message.equals(text)) {
                return "";
            } else if (message.endsWith(": " + text) || message.endsWith("; " + text)) {
                return message.substring(0, message.length() - text.length() - 2);
            }
        }
        return message;
    }

    /** Describes the failure of a future that was still pending when the transaction of its task committed. */
    public static String afterCommit(Outcome outcome) {
        String cause = switch (outcome) {
            case Outcome.Failed failed -> of(failed.error());
            case Outcome.Unknown unknown -> "The future did not complete: " + unknown.reason();
            case Outcome.Snoozed _, Outcome.Cancelled _ -> "The future was snoozed or cancelled";
            case Outcome.Succeeded _, Outcome.Refused _, Outcome.NotSent _, Outcome.Undecoded _ ->
                "The attempt has ended as " + outcome.kind();
        };
        String note = " (Not retried: the task's transaction reached its commit before the returned future was"
                + " complete, so a retry, also by hand, would repeat its changes. To retry the asynchronous work,"
                + " move it to a task without a writable @Transactional.)";
        return withNote(cause, note);
    }

    /** Describes the end of an attempt whose transaction the database has committed in part. */
    static String afterUnseenCommit(String cause) {
        String note = " (Not retried: a statement such as TRUNCATE has committed a part of the task's transaction, so"
                + " a retry, also by hand, would repeat that part. Use DELETE, or run the statement outside the"
                + " transaction.)";
        return withNote(cause, note);
    }

    private static String withNote(String cause, String note) {
        return OneLine.of(cause, TaskFailure.MAX_MESSAGE - note.length()) + note;
    }
}
