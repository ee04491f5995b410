package org.hatask.internal.codec;

import java.lang.reflect.Field;
import org.jspecify.annotations.Nullable;

/**
 * Changes the parts of a value while {@link StateFormat.Values#writeRedacted} writes the value. The value itself is
 * never modified. Called on the writing thread.
 */
public interface Redactor {

    /**
     * A value and the place where it was found.
     *
     * @param parent the object or container that holds the value; null for a top-level value
     * @param field the field that holds the value; null for the content of a container
     * @param name the name of the field, or the key of a map entry; otherwise empty
     * @param isKey whether the value is the key of a map entry
     */
    record Part(@Nullable Part parent, @Nullable Field field, String name, boolean isKey, Object value) {}

    /** Returns the value to write for a part, or null to omit the part. */
    @Nullable
    Object redact(Part part);

    /**
     * Returns the value to write for a part that cannot be serialized, or null to omit the part.
     *
     * @param reason the rest of a sentence whose subject is the part
     */
    @Nullable
    Object substitute(Part part, String reason);
}
