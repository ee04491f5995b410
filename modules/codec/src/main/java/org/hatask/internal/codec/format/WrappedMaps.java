package org.hatask.internal.codec.format;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.Map;
import java.util.Spliterator;
import org.jspecify.annotations.Nullable;

/** Finds the map behind a wrapper of {@link Collections}. Only the serialized form of the wrapper shows that map. */
final class WrappedMaps extends ObjectOutputStream {

    private @Nullable Map<?, ?> wrapped;

    private WrappedMaps() throws IOException {
        super(OutputStream.nullOutputStream());
        enableReplaceObject(true);
    }

    /** Returns the ordered map behind these wrappers, or else the argument. */
    static Map<?, ?> unwrap(Map<?, ?> map) {
        if (!isWrapper(map) || map.size() < 2 || !map.keySet().spliterator().hasCharacteristics(Spliterator.ORDERED)) {
            return map;
        }
        try (WrappedMaps finder = new WrappedMaps()) {
            finder.writeObject(map);
            return finder.wrapped == null ? map : finder.wrapped;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isWrapper(Object value) {
        return value.getClass().getNestHost() == Collections.class;
    }

    /** Omits all but the wrappers, so that no entry is serialized. */
    @Override
    protected @Nullable Object replaceObject(Object value) {
        if (isWrapper(value)) {
            return value;
        }
        if (value instanceof Map<?, ?> map) {
            wrapped = map;
        }
        return null;
    }
}
