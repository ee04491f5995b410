package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;

/** Runs one bounded query for many sets of parameters in few round trips: with a lateral join in PostgreSQL, and otherwise as a union. */
final class SubqueryBatch {

    private static final int MAX_UNION = 32;

    private SubqueryBatch() {}

    /**
     * Returns the rows for each set of parameters. The rows of one set are in no particular order.
     *
     * @param query in parentheses; selects {@code # AS slot}, and refers to the parameters of a set as {@code :name#}
     * @param sets maps with the same names, whose values are of the types {@code String} and {@code Long}
     */
    static <T> List<List<T>> run(
            SqlSession session,
            String query,
            Map<String, ?> common,
            List<? extends Map<String, ?>> sets,
            SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        boolean lateral = session.database() == Database.POSTGRESQL;
        int size = lateral ? sets.size() : MAX_UNION;
        List<List<T>> results = new ArrayList<>();
        for (int from = 0; from < sets.size(); from += size) {
            List<? extends Map<String, ?>> part = sets.subList(from, Math.min(sets.size(), from + size));
            Map<String, Object> parameters = new HashMap<>(common);
            String sql = lateral ? lateral(query, part, parameters) : union(query, SqlSession.pad(part), parameters);
            part.forEach(set -> results.add(new ArrayList<>()));
            for (Map.Entry<Integer, T> row :
                    session.query(sql, parameters, each -> Map.entry(each.getInt("slot"), mapper.run(each)))) {
                if (row.getKey() < part.size()) {
                    results.get(from + row.getKey()).add(row.getValue());
                }
            }
        }
        return results;
    }

    /** Runs the query once for each of the distinct items, and returns the rows by item. */
    static <K, T> Map<K, List<T>> byItem(
            SqlSession session,
            String query,
            Map<String, ?> common,
            Stream<K> items,
            Function<K, Map<String, ?>> parameters,
            SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        List<K> distinct = items.distinct().toList();
        List<List<T>> rows =
                run(session, query, common, distinct.stream().map(parameters).toList(), mapper);
        return IntStream.range(0, distinct.size()).boxed().collect(Collectors.toMap(distinct::get, rows::get));
    }

    private static String union(String query, List<? extends Map<String, ?>> sets, Map<String, Object> parameters) {
        for (int i = 0; i < sets.size(); i++) {
            for (Map.Entry<String, ?> each : sets.get(i).entrySet()) {
                parameters.put(each.getKey() + i, each.getValue());
            }
        }
        return SqlSession.repeat(query, " UNION ALL ", sets.size());
    }

    private static String lateral(String query, List<? extends Map<String, ?>> sets, Map<String, Object> parameters) {
        List<String> arrays = new ArrayList<>();
        List<String> columns = new ArrayList<>();
        for (String name : new TreeSet<>(sets.get(0).keySet())) {
            boolean isText = sets.get(0).get(name) instanceof String;
            parameters.put(name, sets.stream().map(set -> set.get(name)).toArray(isText ? String[]::new : Long[]::new));
            arrays.add("(SELECT CAST(:" + name + " AS " + (isText ? "text" : "int8") + "[]))");
            columns.add("p_" + name);
        }
        return "SELECT r.* FROM unnest(%s) WITH ORDINALITY w (%s, number), LATERAL (%s) r"
                .formatted(
                        String.join(", ", arrays),
                        String.join(", ", columns),
                        query.replaceAll(":(\\w+)#", "w.p_$1").replace("#", "w.number - 1"));
    }
}
