package org.hatask.internal.actuator.stored;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Contains the parts that all sections of {@code HaEndpoint} for the task store share: parsing parameters, queueing reads, and turning
 * errors into responses. The status is 400 for an invalid request, 404 for an unknown subject, 409 if the subject's state does not allow
 * a command, and 503 if the store is unavailable or the node is starting or has stopped.
 */
public final class StoreRequests {

    static final int DEFAULT_PAGE_SIZE = 50;

    private static final int MAX_LOGGED_LENGTH = 200;

    private StoreRequests() {}

    /** A response that consists of a sentence. */
    public record Message(String message) {}

    /** Ends a request with an error status. */
    public static final class RequestException extends RuntimeException {

        private final int status;

        public RequestException(int status, @Nullable String message) {
            super(message);
            this.status = status;
        }
    }

    static RequestException invalid(@Nullable String message) {
        return new RequestException(400, message);
    }

    /** Returns the result of the operation, or an error response. */
    public static @Nullable Object respond(Supplier<? extends @Nullable Object> operation) {
        try {
            return operation.get();
        } catch (RequestException e) {
            return errorResponse(e.status, e);
        } catch (StoreUnavailableException e) {
            return errorResponse(503, e);
        } catch (TaskStoreException e) {
            return errorResponse(500, e);
        }
    }

    private static WebEndpointResponse<Object> errorResponse(int status, RuntimeException error) {
        return new WebEndpointResponse<>(new Message(String.valueOf(error.getMessage())), status);
    }

    static void requireRunning(TaskManager manager) {
        if (!manager.runsStoredTasks()) {
            // A client takes 404 to mean that nothing is stored.
            throw manager.hasStore() && manager.hasTasks()
                    ? new RequestException(
                            503, "This node is starting or has stopped. Try again later, or use another node.")
                    : new RequestException(404, manager.notRunningReason());
        }
    }

    /**
     * Queues a read, so that only one request of this node reads the store at a time. Waiting requests with an equal {@code requestKey}
     * may share the result.
     */
    static @Nullable Object read(TaskManager manager, Object requestKey, Supplier<? extends @Nullable Object> query) {
        requireRunning(manager);
        return manager.reads()
                .operatorReads()
                .run(requestKey, () -> Optional.<Object>ofNullable(query.get()))
                .orElse(null);
    }

    /** Runs a command that throws {@link IllegalStateException} if the state of its subject does not allow the command. */
    static <T> T orConflict(Supplier<T> command) {
        try {
            return command.get();
        } catch (IllegalStateException e) {
            throw new RequestException(409, e.getMessage());
        }
    }

    public static String verb(@Nullable String action) {
        return action == null ? "" : action.toLowerCase(Locale.ROOT);
    }

    static int pageSize(@Nullable String limit) {
        if (limit == null || limit.isBlank()) {
            return DEFAULT_PAGE_SIZE;
        }
        int size = limit.matches("\\d{1,9}") ? Integer.parseInt(limit) : 0;
        if (size < 1 || size > TaskQuery.MAX) {
            throw invalid("'limit' must be a number from 1 to " + TaskQuery.MAX + ".");
        }
        return size;
    }

    static TaskQuery.@Nullable Position position(@Nullable String after) {
        try {
            return after == null || after.isBlank() ? null : TaskQuery.Position.parse(after.strip());
        } catch (IllegalArgumentException e) {
            throw invalid(e.getMessage());
        }
    }

    /** Parses comma-separated names. */
    static <S extends Enum<S>> Set<S> states(Class<S> type, @Nullable String names) {
        Set<S> states = EnumSet.noneOf(type);
        if (names != null && !names.isBlank()) {
            for (String name : names.split(",", -1)) {
                states.add(EnumSet.allOf(type).stream()
                        .filter(state -> state.name().equalsIgnoreCase(name.strip()))
                        .findFirst()
                        .orElseThrow(() -> invalid("'state' must be one or more of " + EnumSet.allOf(type) + ".")));
            }
        }
        return states;
    }

    /** Shortens user input to one line, so that the input cannot forge log entries. */
    public static String sanitize(String input) {
        return OneLine.of(input, MAX_LOGGED_LENGTH);
    }
}
