package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.hatask.HaTask;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class TaskWarningsTest {

    interface Closing<T> extends Consumer<T> {
        default void inInterface(T day) {
            accept(day);
        }
    }

    static class Base<T> implements Closing<T> {
        @Override
        public void accept(T day) {}

        void inSuperclass(T day) {
            accept(day);
        }
    }

    static class Desk extends Base<String> {

        private Desk self;
        private long count;

        @HaTask(name = "close")
        @Override
        public void accept(String day) {
            super.accept(day);
        }

        void accept(int overload) {}

        void plain() {
            self.accept("a");
            accept("b");
            accept("c");
        }

        void withComputedArgument(double[] values, int i) {
            accept(count++ * 2.5 > values[i + 1] ? "a" + this : String.format("%s", new long[i][200], count << 3));
        }

        void inLambda(List<String> days) {
            days.forEach(day -> accept(day.trim()));
        }

        void byReference(List<String> days) {
            days.forEach(this::accept);
        }

        void throughProxy(List<String> days, Desk other) {
            self.accept(toString());
            other.accept(count > 0 ? "a" : "b" + this);
            proxy().accept("a");
            days.forEach(self::accept);
            accept(1);
        }

        Desk proxy() {
            return self;
        }
    }

    @Test
    void callsOnThisAreDistinguishedFromCallsOnAnotherInstance() throws Exception {
        List<String> task = CallsOnThis.signaturesOf(Desk.class.getMethod("accept", String.class), Desk.class);

        assertThat(CallsOnThis.hierarchy(Desk.class).stream()
                        .flatMap(type -> MethodCalls.in(type).stream())
                        .filter(call -> call.onThis() && task.contains(call.signature()))
                        .map(MethodCalls.Call::caller)
                        .filter(caller -> !caller.equals("accept")))
                .containsExactlyInAnyOrder(
                        "plain", "withComputedArgument", "inLambda", "byReference", "inSuperclass", "inInterface");
    }

    record Upload(String title, Optional<File> content) {}

    static class Converter {

        @HaTask
        public CompletableFuture<List<Path>> convert(
                Path path,
                String name,
                Upload upload,
                File[] files,
                Map<String, Path> byName,
                byte[] bytes,
                Object any) {
            return new CompletableFuture<>();
        }

        @HaTask
        public void delete(String name) {}
    }

    @Test
    void aPathOrFileIsReportedAtAnyDepthOfAParameterOrTheResult(CapturedOutput output) {
        new TaskWarnings()
                .check(
                        Converter.class,
                        List.of(Tasks.of(Converter.class, "convert"), Tasks.of(Converter.class, "delete")));

        Pattern warning = Pattern.compile("has a Path or File in its (?:parameter ')?(\\w+).*all nodes share");
        assertThat(warning.matcher(output.toString()).results().map(match -> match.group(1)))
                .containsExactly("path", "upload", "files", "byName", "result");
    }

    @ParameterizedTest
    @ValueSource(classes = {BigDecimal.class, ConcurrentHashMap.class, Pattern.class, String.class})
    void theStackOfComplexMethodsIsFollowedToTheEnd(Class<?> type) throws Exception {
        assertThat(MethodCalls.in(type)).anyMatch(MethodCalls.Call::onThis);
    }
}
