package org.hatask.benchmarks.durable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.hatask.benchmarks.Rounds;

/** A Markdown table with the medians of all rounds, a column for each subject, and the ratios between the first subject and the others. */
final class ResultTable {

    private record Ratio(String subject, String to) {}

    private final String title;
    private final Rounds rounds = new Rounds();
    private final Set<String> measures = new LinkedHashSet<>();

    ResultTable(String title) {
        this.title = title;
    }

    void add(String subject, String measure, double figure) {
        measures.add(measure);
        rounds.add(subject, measure, figure);
    }

    /** Prints the ratios of the first subject to the others. */
    void print() {
        print(Ratio::new);
    }

    /** Prints the ratios of the other subjects to the first. */
    void printRelativeToFirst() {
        print((first, other) -> new Ratio(other, first));
    }

    private void print(BiFunction<String, String, Ratio> ratioOfFirstAndOther) {
        List<String> subjects = rounds.subjects();
        if (subjects.isEmpty()) {
            return;
        }
        Map<String, Ratio> ratios = new LinkedHashMap<>();
        subjects.stream()
                .skip(1)
                .map(other -> ratioOfFirstAndOther.apply(subjects.get(0), other))
                .forEach(ratio -> ratios.put(ratio.subject() + " ÷ " + ratio.to(), ratio));
        List<String> columns = new ArrayList<>(subjects);
        columns.addAll(ratios.keySet());
        Rounds.print(title, ResultTable::format, List.copyOf(measures), columns, (measure, column) -> {
            Ratio ratio = ratios.get(column);
            return ratio == null ? rounds.median(column, measure) : rounds.ratio(ratio.subject(), ratio.to(), measure);
        });
    }

    /** Formats a figure with about three significant digits. The ratio to a figure of zero is left empty. */
    private static String format(double figure) {
        if (!Double.isFinite(figure)) {
            return "";
        }
        return String.format(Locale.ROOT, figure >= 100 ? "%,.0f" : figure >= 10 ? "%.1f" : "%.2f", figure);
    }
}
