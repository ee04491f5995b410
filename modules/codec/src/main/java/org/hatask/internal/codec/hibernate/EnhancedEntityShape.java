package org.hatask.internal.codec.hibernate;

import java.io.IOException;
import java.util.Map;
import org.hatask.internal.codec.format.LazyShape;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValuePosition;
import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.interceptor.BytecodeLazyAttributeInterceptor;
import org.hibernate.bytecode.enhance.spi.interceptor.LazyAttributeLoadingInterceptor;
import org.hibernate.engine.spi.PersistentAttributeInterceptable;
import org.hibernate.engine.spi.PersistentAttributeInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Serializes an entity whose class Hibernate's bytecode enhancement has changed. Such an entity has null in its unloaded
 * fields, and an interceptor that records which fields are loaded. A copy without the interceptor would look complete,
 * and {@code merge} would write the nulls to the database.
 */
final class EnhancedEntityShape extends LazyShape {

    /** The JSON member of a partly loaded entity: the names of the loaded lazy attributes. */
    private static final String LOADED = ".loaded";

    private final Shape fields;
    private final Shape unloaded;
    private final ValuePosition namePosition;
    private final HibernateShapes hibernate;

    EnhancedEntityShape(Shape fields, Shape unloaded, Shapes shapes, HibernateShapes hibernate) {
        super(fields.name(), fields.type(), Form.OBJECT);
        this.fields = fields;
        this.unloaded = unloaded;
        this.namePosition = shapes.position(String.class);
        this.hibernate = hibernate;
    }

    private static @Nullable PersistentAttributeInterceptor interceptor(Object entity) {
        return ((PersistentAttributeInterceptable) entity).$$_hibernate_getInterceptor();
    }

    static @Nullable Object idOf(Object entity) {
        return interceptor(entity) instanceof BytecodeLazyAttributeInterceptor lazy ? lazy.getIdentifier() : null;
    }

    @Override
    public void loadIfAttached(Object value) {
        if (interceptor(value) instanceof BytecodeLazyAttributeInterceptor lazy
                && HibernateShapes.isOpen(lazy.getLinkedSession())) {
            Hibernate.initialize(value);
        }
    }

    @Override
    public Shape shapeOf(Object value) {
        return Hibernate.isInitialized(value) ? this : unloaded;
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return fields.childPositions();
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        if (interceptor(value) instanceof LazyAttributeLoadingInterceptor lazy
                && lazy.hasAnyUninitializedAttributes()) {
            out.json().writeName(LOADED);
            out.writeItems(lazy.getInitializedLazyAttributeNames().toArray(), namePosition);
        }
        fields.write(out, value);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        if (!LOADED.equals(in.json().currentName())) {
            return fields.read(in, number);
        }
        in.json().nextToken();
        in.startArray("list of attributes");
        @Nullable Object[] names = in.readItems(false, namePosition).parts();
        in.json().nextToken();
        Object entity = fields.read(in, number);
        Object noId = null; // Only loading needs the id, and the copy has no session.
        BytecodeLazyAttributeInterceptor interceptor = (BytecodeLazyAttributeInterceptor)
                hibernate.persister(type()).getBytecodeEnhancementMetadata().injectInterceptor(entity, noId, null);
        for (Object name : names) {
            interceptor.attributeInitialized((String) name);
        }
        return entity;
    }
}
