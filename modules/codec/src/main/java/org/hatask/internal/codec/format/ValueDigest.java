package org.hatask.internal.codec.format;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Hashes the serialized state of a value, to compare it with another. The hash does not depend on the class of a standard list, set or
 * map, on the order in a set or map, or on whether equal parts are one object. It does not use {@code equals}, which a class may lack, or
 * may base on an id alone. Used by one thread.
 */
public final class ValueDigest {

    private final JsonFactory factory;
    private final ClassRules allowed;
    private final ValuePosition anyValue;
    private final MessageDigest sha256;

    /** The depth of each object that encloses the current value. */
    private final IdentityHashMap<Object, Integer> depths = new IdentityHashMap<>();

    private long remainingBytes;

    /** @param maxBytes limits the work, because a shared object is hashed again for each reference */
    public ValueDigest(JsonFactory factory, Shapes shapes, ClassRules allowed, long maxBytes) {
        this.factory = factory;
        this.allowed = allowed;
        this.anyValue = shapes.position(Object.class);
        this.remainingBytes = maxBytes;
        try {
            this.sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    public String of(ValuePosition position, @Nullable Object value) throws IOException {
        if (value == null) {
            return "null";
        }
        Shape shape = position.shape(value.getClass());
        if (shape instanceof LazyShape lazy) {
            Object target = lazy.unwrap(value);
            if (target != value) {
                return of(position, target);
            }
            shape = lazy.shapeOf(value);
        }
        Integer depth = depths.putIfAbsent(value, depths.size());
        if (depth != null) {
            return "cycle " + depth;
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = factory.createGenerator(ObjectWriteContext.empty(), bytes)) {
            write(json, shape, value);
        }
        depths.remove(value);
        remainingBytes -= bytes.size();
        if (remainingBytes < 0) {
            throw new StateWriter.OutputTooLongException();
        }
        return Base64.getEncoder().encodeToString(sha256.digest(bytes.toByteArray()));
    }

    private void write(JsonGenerator json, Shape shape, Object value) throws IOException {
        // A collection of another class may have more state than its elements.
        boolean isStandard =
                JdkClasses.isJdkClass(shape.type()) || shape.type().getName().startsWith("kotlin.collections.Empty");
        if (isStandard && value instanceof List<?> list) {
            json.writeString("list " + ofEach(list));
        } else if (isStandard && value instanceof Set<?> set) {
            List<String> elements = ofEach(set);
            Collections.sort(elements);
            json.writeString("set " + elements);
        } else if (isStandard && value instanceof Map<?, ?> map) {
            List<String> entries = new ArrayList<>();
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                entries.add(of(anyValue, entry.getKey()) + ":" + of(anyValue, entry.getValue()));
            }
            Collections.sort(entries);
            json.writeString("map " + entries);
        } else {
            json.writeStartObject();
            json.writeStringProperty(StateWriter.TYPE, shape.name());
            if (!shape.hasMembers()) {
                json.writeName(StateWriter.VALUE);
            }
            shape.write(new PartWriter(json), value);
            json.writeEndObject();
        }
    }

    private List<String> ofEach(Iterable<?> elements) throws IOException {
        List<String> digests = new ArrayList<>();
        for (Object element : elements) {
            digests.add(of(anyValue, element));
        }
        return digests;
    }

    /** Writes the hash of each part in place of the part. */
    private final class PartWriter extends StateWriter {

        PartWriter(JsonGenerator json) {
            super(
                    json,
                    new RawArrays.Output(false),
                    () -> false,
                    ValueDigest.this.allowed,
                    value -> false,
                    new ExceptionWritePlan(type -> false),
                    null);
        }

        @Override
        public void writeValue(ValuePosition position, @Nullable Object part) throws IOException {
            json().writeString(of(position, part));
        }
    }
}
