package org.hatask.sample.pricing;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.stereotype.Component;

/** The tradable contracts, loaded from {@code contracts.csv}. Immutable. */
@Component
public class Contracts {

    static final String HEADER = "id,underlying,kind,style,spot,strike,rate,dividend,volatility,maturity";

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private final Map<String, OptionContract> byId;

    public Contracts() {
        Map<String, OptionContract> contractsById = new LinkedHashMap<>();
        for (OptionContract contract : readResource()) {
            if (contractsById.put(contract.id(), contract) != null) {
                throw new IllegalStateException("contracts.csv contains contract " + contract.id() + " twice");
            }
        }
        this.byId = contractsById;
    }

    public Optional<OptionContract> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** Returns all contracts in the order of the file. */
    public List<OptionContract> all() {
        return List.copyOf(byId.values());
    }

    private static List<OptionContract> readResource() {
        try (InputStream file = Contracts.class.getResourceAsStream("/contracts.csv")) {
            if (file == null) {
                throw new IllegalStateException("contracts.csv is missing on the class path");
            }
            return read(new String(file.readAllBytes(), StandardCharsets.UTF_8), Integer.MAX_VALUE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Reads contracts in the format of {@code contracts.csv}. Ignores what spreadsheets add to such a file: a byte order mark, empty rows,
     * and spaces or quotes around a field. A field cannot contain a comma.
     *
     * @throws IllegalArgumentException with the line and the reason, if a line is invalid or there are too many contracts
     */
    public static List<OptionContract> read(String csv, int maxContracts) {
        List<String> lines = csv.replace(BYTE_ORDER_MARK, "").lines().toList();
        if (lines.isEmpty() || !String.join(",", fields(lines.get(0))).equalsIgnoreCase(HEADER)) {
            throw new IllegalArgumentException("line 1: expected the header " + HEADER);
        }
        List<OptionContract> contracts = new ArrayList<>();
        for (int i = 1; i < lines.size(); i++) {
            List<String> fields = fields(lines.get(i));
            if (fields.stream().allMatch(String::isEmpty)) {
                continue;
            }
            try {
                if (contracts.size() == maxContracts) {
                    throw new IllegalArgumentException("a file can have at most " + maxContracts + " contracts");
                }
                contracts.add(parse(fields));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("line " + (i + 1) + ": " + e.getMessage(), e);
            }
        }
        return contracts;
    }

    private static List<String> fields(String line) {
        return Stream.of(line.split(",", -1))
                .map(field -> field.replace("\"", "").strip())
                .toList();
    }

    /** Accepts only values for which a lattice of 4,000 steps is valid and finite, so that a bad line never reaches a task. */
    private static OptionContract parse(List<String> fields) {
        if (fields.size() != 10) {
            throw new IllegalArgumentException("expected 10 fields but found " + fields.size());
        }
        return new OptionContract(
                fields.get(0),
                fields.get(1),
                constant("kind", fields.get(2), OptionContract.Kind.values()),
                constant("style", fields.get(3), OptionContract.Style.values()),
                number("spot", fields.get(4), "0.0001", "1000000000"),
                number("strike", fields.get(5), "0.0001", "1000000000"),
                number("rate", fields.get(6), "-0.1", "0.5"),
                number("dividend", fields.get(7), "0", "0.4"),
                number("volatility", fields.get(8), "0.05", "3"),
                number("maturity", fields.get(9), "0.001", "10"));
    }

    private static <E extends Enum<E>> E constant(String column, String text, E[] allowed) {
        for (E constant : allowed) {
            if (constant.name().equalsIgnoreCase(text)) {
                return constant;
            }
        }
        throw new IllegalArgumentException(
                column + " must be one of " + Arrays.toString(allowed) + ", not '" + text + "'");
    }

    private static double number(String column, String text, String min, String max) {
        String problem = column + " must be a number from " + min + " to " + max + ", not '" + text + "'";
        try {
            // Double.parseDouble would accept Java's suffixes, and so read a maturity of "5d" as five years.
            double value = new BigDecimal(text).doubleValue();
            if (value >= Double.parseDouble(min) && value <= Double.parseDouble(max)) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(problem, e);
        }
        throw new IllegalArgumentException(problem);
    }
}
