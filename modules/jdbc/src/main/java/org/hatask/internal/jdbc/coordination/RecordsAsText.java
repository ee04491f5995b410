package org.hatask.internal.jdbc.coordination;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.hatask.internal.coordination.StoreContents;
import org.hatask.internal.coordination.StoreRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of a cluster as the database keeps them: one text, which whoever changes some replaces, provided that it still has the
 * revision which he has seen.
 */
final class RecordsAsText {

    private static final Logger log = LoggerFactory.getLogger(RecordsAsText.class);
    private static final ObjectMapper JSON = new ObjectMapper();

    /** A record as it is written. */
    private record Row(String path, String value, int version, long owner, long revision, long changedAt) {}

    private RecordsAsText() {}

    /** All values of ours are texts. */
    static String write(StoreContents contents) {
        List<Row> rows = contents.records().values().stream()
                .map(entry -> new Row(
                        entry.path(),
                        new String(entry.value(), StandardCharsets.UTF_8),
                        entry.version(),
                        entry.owner(),
                        entry.revision(),
                        entry.changedAt().toEpochMilli()))
                .toList();
        try {
            return JSON.writeValueAsString(rows);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("records of texts and numbers cannot be written", e);
        }
    }

    /** What nobody of ours has written is as good as nothing: the nodes then write anew what they know. */
    static StoreContents read(long revision, String text) {
        TreeMap<String, StoreRecord> records = new TreeMap<>();
        try {
            for (Row row : JSON.readValue(text, Row[].class)) {
                records.put(
                        row.path(),
                        new StoreRecord(
                                row.path(),
                                row.value().getBytes(StandardCharsets.UTF_8),
                                row.version(),
                                row.owner(),
                                row.revision(),
                                Instant.ofEpochMilli(row.changedAt())));
            }
        } catch (JsonProcessingException | RuntimeException e) {
            log.warn("the records of the cluster in the database cannot be read and are written anew", e);
            records.clear();
        }
        return new StoreContents(revision, records);
    }
}
