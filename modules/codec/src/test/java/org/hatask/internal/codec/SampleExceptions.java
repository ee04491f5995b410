package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.SocketTimeoutException;
import java.nio.charset.Charset;
import java.nio.charset.MalformedInputException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.BatchUpdateException;
import java.sql.DataTruncation;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.Statement;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.hatask.internal.codec.SampleValues.Order;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.ErrorResponseException;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.server.ResponseStatusException;
import org.xml.sax.SAXParseException;

/**
 * Sample exceptions that must be copied without loss, on whichever node a task runs. To cover another kind, add a line.
 */
public final class SampleExceptions {

    private static final Set<String> COMPARED_OTHERWISE = Set.of(
            "getClass",
            "getCause",
            "getRootCause",
            "getMostSpecificCause",
            "getTargetException",
            "getNextException",
            "getStackTrace",
            "getSuppressed");

    private SampleExceptions() {}

    /** Returns new instances of all samples. */
    public static List<Throwable> all() {
        Exception several = new IllegalStateException("outer", new OrderNotFound(7));
        several.addSuppressed(new IOException("on closing"));
        SQLException batch = new BatchUpdateException("batch", "23505", 7, new int[] {1, Statement.EXECUTE_FAILED});
        batch.setNextException(new SQLException("the reason"));
        InterruptedIOException interrupted = new InterruptedIOException("half");
        interrupted.bytesTransferred = 5;
        return List.of(
                new OrderNotFound(7),
                new OutOfStock(5, null),
                new OutOfStock(5, new OrderNotFound(7)),
                new Quick(),
                new NullPointerException(),
                new AssertionError("no"),
                new InterruptedException("i"),
                several,
                new SQLException("no table", "42S02", 1146, new IOException("io")),
                new NoSuchFileException("/a", null, "gone"),
                new DateTimeParseException("no date", "2026-13", 5),
                new DuplicateKeyException("twice", new SQLException("key", "23505")),
                new ResponseStatusException(HttpStatus.NOT_FOUND, "no such order"),
                new ErrorResponseException(HttpStatus.CONFLICT, new OrderNotFound(7)),
                HttpClientErrorException.create(
                        HttpStatus.NOT_FOUND, "none", HttpHeaders.EMPTY, "{}".getBytes(UTF_8), UTF_8),
                new DataIntegrityViolationException("null", new SQLIntegrityConstraintViolationException("n", "23502")),
                new AccessDeniedException("no"),
                new Stale(Order.class),
                new ExecutionException(new OrderNotFound(7)),
                new CompletionException("later", new TimeoutException()),
                new InvocationTargetException(new OrderNotFound(7), "called"),
                new UncheckedIOException(new SocketTimeoutException("Read timed out")),
                new MalformedInputException(3),
                new DataTruncation(1, true, false, 5, 4),
                new SAXParseException("open", "p", "s", 1, 2),
                batch,
                interrupted,
                errorOf(() -> List.of().get(0)),
                errorOf(() -> LocalDate.parse("x")),
                errorOf(() -> LocalDate.MIN.get(ChronoField.HOUR_OF_DAY)),
                errorOf(() -> Integer.parseInt("x")),
                errorOf(() -> String.format("%d", "x")),
                errorOf(() -> String.format("%s")),
                errorOf(() -> String.format("%q", 1)),
                errorOf(() -> String.format("%.3d", 1)),
                errorOf(() -> Charset.forName("none")),
                errorOf(() -> Path.of("a\0b")),
                errorOf(() -> Pattern.compile("(")));
    }

    private static Throwable errorOf(Runnable failing) {
        try {
            failing.run();
        } catch (RuntimeException e) {
            return e;
        }
        throw new AssertionError("it did not fail");
    }

    /** Asserts that the code that catches the two exceptions cannot distinguish them. */
    public static void assertSame(Throwable arrived, Throwable error) {
        assertThat(arrived).hasSameClassAs(error).hasToString(error.toString());
        for (Method getter : error.getClass().getMethods()) {
            if (getter.getName().startsWith("get")
                    && getter.getParameterCount() == 0
                    && !COMPARED_OTHERWISE.contains(getter.getName())) {
                ReflectionUtils.makeAccessible(getter);
                assertThat(ReflectionUtils.invokeMethod(getter, arrived))
                        .as(getter.getName())
                        .isEqualTo(ReflectionUtils.invokeMethod(getter, error));
            }
        }
        if (!error.getClass().getName().startsWith("java.")) {
            assertThat(arrived)
                    .usingRecursiveComparison()
                    .ignoringFields("cause", "stackTrace", "suppressedExceptions")
                    .isEqualTo(error);
        }
        if (error instanceof SQLException sql && sql.getNextException() != null) {
            assertSame(((SQLException) arrived).getNextException(), sql.getNextException());
        }
        assertThat(arrived.getSuppressed()).hasSameSizeAs(error.getSuppressed());
        for (int i = 0; i < arrived.getSuppressed().length; i++) {
            assertSame(arrived.getSuppressed()[i], error.getSuppressed()[i]);
        }
        if (error.getCause() == null) {
            assertThat(arrived.getCause()).isNull();
        } else {
            assertSame(arrived.getCause(), error.getCause());
        }
    }

    /** Computes its message from other constructor arguments. */
    public static class OrderNotFound extends RuntimeException {
        private final long id;
        private final Map<String, LocalDate> seen;

        public OrderNotFound(long id) {
            super("Order " + id + " not found");
            this.id = id;
            this.seen = Map.of("last", LocalDate.of(2026, 1, 2));
        }
    }

    /** Overrides a getter to add text. */
    public static class OutOfStock extends IOException {
        private final int left;

        OutOfStock(int wanted, Throwable cause) {
            super("wanted " + wanted, cause);
            this.left = 3;
        }

        @Override
        public String getMessage() {
            return super.getMessage() + ", " + left + " left";
        }
    }

    /** Holds a class as a field. */
    public static class Stale extends RuntimeException {
        private final Class<?> type;

        Stale(Class<?> type) {
            super((String) null);
            this.type = type;
        }

        @Override
        public String getMessage() {
            return type.getSimpleName() + " was changed";
        }
    }

    /** Has no stack trace. */
    public static class Quick extends RuntimeException {
        Quick() {
            super("quick", null, false, false);
        }
    }
}
