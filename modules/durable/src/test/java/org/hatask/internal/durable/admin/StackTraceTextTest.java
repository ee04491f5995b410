package org.hatask.internal.durable.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Type;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.durable.model.TaskFailure;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StackTraceTextTest {

    static class Refused extends RuntimeException {
        final String password = "secret";

        Refused(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    static class Masked extends RuntimeException {

        Masked(String message, Throwable cause) {
            super(message, cause);
        }

        @Override
        public String getMessage() {
            return String.valueOf(super.getMessage()).replaceAll("\\d", "*");
        }
    }

    private static String write(Throwable error) throws Exception {
        Map<String, Type> types = new LinkedHashMap<>();
        types.put("types", String[].class);
        types.put("message", String.class);
        types.put("error", Throwable.class);
        byte[] json = new StateFormat(1 << 20, List.of())
                .values(types, StackTraceTextTest.class)
                .write(new String[] {error.getClass().getName()}, error.getMessage(), error);
        return new String(json, StandardCharsets.UTF_8);
    }

    private static @Nullable String format(String json) {
        return StackTraceText.of(new TaskFailure(TaskFailure.Kind.THREW, "", json));
    }

    @Test
    void causesAreShownWithoutTheirClassesAndWithoutFields() throws Exception {
        Throwable error =
                new Refused("outer", new InvocationTargetException(new Refused("inner\nline", new Throwable("root"))));

        String text = format(write(error).replace(Refused.class.getName(), "gone.Refused"));

        assertThat(text)
                .doesNotContain("secret")
                .containsPattern("\tat org.hatask.*causesAreShown.*\\(StackTraceTextTest.java:\\d+\\)");
        assertThat(text.lines().filter(line -> !line.startsWith("\t")))
                .containsExactly(
                        "gone.Refused: outer",
                        "Caused by: java.lang.reflect.InvocationTargetException",
                        "Caused by: gone.Refused: inner line",
                        "Caused by: java.lang.Throwable: root");
    }

    @Test
    void aCauseShowsTheResultOfGetMessageInsteadOfItsConstructorArgument() throws Exception {
        Throwable masked = new Masked("card 4111", new URISyntaxException("a b", "Illegal character"));

        assertThat(format(write(new Refused("outer", masked))))
                .doesNotContain("4111")
                .contains("Masked: card ****", "URISyntaxException: Illegal character: a b");
    }

    @Test
    void aLongChainIsCutOff() throws Exception {
        Throwable error = null;
        for (int i = 0; i < 30; i++) {
            error = new Refused("level " + i, error);
        }
        assertThat(format(write(error)))
                .contains("level 20")
                .doesNotContain("level 19")
                .endsWith("further causes are omitted\n");
    }

    @Test
    void corruptDataIsTolerated() {
        assertThat(List.of("", "{", "7", "[[]]", "[".repeat(5000))).allMatch(json -> format(json) == null);
        assertThat(format("[[\"a.B\"],null,{\".cause\":{\".ref\":2},\".trace\":7}]"))
                .isEqualTo("a.B\n");
    }
}
