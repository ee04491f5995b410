package org.hatask.internal.jdbc.coordination;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import org.hatask.internal.coordination.store.StoreContents;
import org.hatask.internal.coordination.store.StoreRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the coordination records of a cluster to and from JSON. {@link JdbcCoordinationStore} keeps all of them as
 * one text in one table row. The fields of a newer version are ignored, and the next write drops them.
 */
final class RecordsJson {

    private static final Logger log = LoggerFactory.getLogger(RecordsJson.class);
    private static final ObjectMapper JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    /** The JSON form of one record. The component names are the stored keys. */
    private record StoredRecord(String path, String value, int version, long owner, long revision, long changedAt) {}

    private RecordsJson() {}

    /** Returns the JSON text. All record values that HA Task writes are UTF-8 text. */
    static String write(StoreContents contents) {
        List<StoredRecord> rows = contents.records().values().stream()
                .map(entry -> new StoredRecord(
                        entry.path(),
                        new String(entry.value(), StandardCharsets.UTF_8),
                        entry.version(),
                        entry.owner(),
                        entry.revision(),
                        entry.changedAt().toEpochMilli()))
                .toList();
        try {
            // ASCII can be stored in every encoding.
            return JSON.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII).writeValueAsString(rows);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("Serializing the coordination records as JSON failed", e);
        }
    }

    /** Parses the JSON text. Corrupt text is treated as empty, and the nodes then recreate their records. */
    static StoreContents read(long revision, String text) {
        TreeMap<String, StoreRecord> records = new TreeMap<>();
        try {
            for (StoredRecord row : JSON.readValue(text, StoredRecord[].class)) {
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
            log.warn(
                    "The coordination records in the database are corrupt. They are treated as empty, and the "
                            + "nodes recreate them. The master may change, and operator commands such as drain may need to "
                            + "be repeated",
                    e);
            records.clear();
        }
        return new StoreContents(revision, records);
    }
}
