package org.hatask.internal.codec;

import java.lang.reflect.Field;
import org.jspecify.annotations.Nullable;

/**
 * Changes the parts of a value while {@link StateFormat.Values#writeRedacted} writes the value. The value itself is
 * never modified. Called on the writing thread.
 */
public interface Redactor {

    /**
     * Returns the value to write for a part, or null to omit the part.
     *
     * @param field the field that holds the part; null for the content of a container
     * @param name the name of the field, or the key of a map entry; otherwise empty
     */
    @Nullable
    Object redact(@Nullable Field field, String name, Object value);

    /**
     * Returns the value to write for a part that cannot be serialized, or null to omit the part.
     *
     * @param field the field that holds the part; null for the content of a container
     * @param reason the rest of a sentence whose subject is the part
     */
    @Nullable
    Object substitute(@Nullable Field field, Object value, String reason);
}
