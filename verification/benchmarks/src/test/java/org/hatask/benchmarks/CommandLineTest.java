package org.hatask.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.hatask.support.Documentation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

class CommandLineTest {

    /** Matches a command of a benchmark, unless it has a quoted argument. */
    private static final Pattern ARGUMENTS = Pattern.compile("`run ([^`\"]+)`");

    private final CommandLine commandLine = Benchmarks.commandLine();

    static Set<String> benchmarks() {
        return Benchmarks.commandLine().getSubcommands().keySet();
    }

    static List<String> publishedArguments() throws IOException {
        String page = Files.readString(Documentation.ROOT.resolve("docs/benchmarks.md"));
        return ARGUMENTS.matcher(page).results().map(row -> row.group(1)).toList();
    }

    @ParameterizedTest
    @MethodSource("benchmarks")
    void aBenchmarkAcceptsItsDefaults(String benchmark) {
        assertThat(commandLine.parseArgs(benchmark).hasSubcommand()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("publishedArguments")
    void theArgumentsOfAPublishedResultAreAccepted(String arguments) {
        assertThat(commandLine.parseArgs(arguments.split(" ")).hasSubcommand()).isTrue();
    }

    @Test
    void theHelpNamesTheContendersAsTheyAreTyped() {
        StringWriter help = new StringWriter();

        assertThat(commandLine.setOut(new PrintWriter(help)).execute("durable", "--help"))
                .isZero();
        assertThat(help.toString()).contains("--only", "jobrunr");
    }

    @ParameterizedTest
    @CsvSource({
        "calls --only=ignite, ignite",
        "calls --rounds=0, at least 1",
        "web --scenarios=unknown, must list some of",
        "durable --scenarios=kill --promotions=1, --promotions does not apply",
        "durable --scenarios=backlog --loads=plain, needs a load that writes"
    })
    void anInvalidOptionIsRefusedBeforeAnythingStarts(String arguments, String message) {
        StringWriter errors = new StringWriter();

        assertThat(commandLine.setErr(new PrintWriter(errors)).execute(arguments.split(" ")))
                .isEqualTo(2);
        assertThat(errors.toString()).contains(message);
    }
}
