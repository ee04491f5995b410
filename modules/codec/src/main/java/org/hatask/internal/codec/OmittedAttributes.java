package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.MergeContext;
import org.hibernate.event.spi.MergeEvent;
import org.hibernate.event.spi.MergeEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.springframework.util.ReflectionUtils;

/**
 * Writes and reads the names of the attributes that a {@link Redactor} has omitted from a JPA entity, such as the
 * password of a principal. Hibernate's {@code merge} of the copy fails while such an attribute is null, because it would
 * erase the stored value. Keeping the stored value instead would ignore code that clears the attribute on purpose.
 * This class is loaded only if Hibernate is on the class path. Thread-safe.
 */
final class OmittedAttributes {

    /** The JSON member for the names, which are separated by commas. */
    static final String MEMBER = ".omitted";

    /** The omitted attributes of each copy. Static, because a task may pass the copy on in any other format. */
    private static final Map<WeakIdentity, List<String>> COPIES = new ConcurrentHashMap<>();

    private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();

    /** The event engines that have a {@link MergeGuard}. Guarded by itself. */
    private static final Set<Object> GUARDED_ENGINES = Collections.newSetFromMap(new WeakHashMap<>());

    private final Class<?> entityClass;
    private final ValuePosition position;
    private final HibernateShapes hibernate;

    OmittedAttributes(Class<?> entityClass, Shapes shapes, HibernateShapes hibernate) {
        this.entityClass = entityClass;
        this.position = shapes.position(String.class);
        this.hibernate = hibernate;
    }

    void write(StateWriter out, List<StateField> fields, Object entity) throws IOException {
        List<String> names = new ArrayList<>(missingAttributes(entity));
        if (out.redacts()) {
            for (StateField field : fields) {
                if (field.isRedacted(out, entity)) {
                    names.add(field.name());
                }
            }
        }
        if (!names.isEmpty()) {
            out.json().writeFieldName(MEMBER);
            out.writeField(entityClass, position, String.join(",", names));
        }
    }

    /** Reads the value that starts at the parser's current token. */
    void read(StateReader in, Object entity) throws IOException {
        List<String> names =
                List.of(String.valueOf(in.readField(entityClass, position)).split(",", -1));
        for (SessionFactoryImplementor factory : hibernate.factories()) {
            EntityPersister persister = factory.getMappingMetamodel().findEntityDescriptor(entityClass);
            if (persister != null) {
                guard(factory);
                remember(
                        entity,
                        Arrays.stream(persister.getPropertyNames())
                                .filter(names::contains)
                                .toList());
            }
        }
    }

    private static void remember(Object entity, List<String> attributes) {
        for (Reference<?> stale = COLLECTED.poll(); stale != null; stale = COLLECTED.poll()) {
            COPIES.remove(stale);
        }
        COPIES.put(new WeakIdentity(entity, COLLECTED), attributes);
    }

    private static void guard(SessionFactoryImplementor factory) {
        synchronized (GUARDED_ENGINES) {
            if (GUARDED_ENGINES.add(factory.getEventEngine())) {
                factory.getEventEngine()
                        .getListenerRegistry()
                        .getEventListenerGroup(EventType.MERGE)
                        .prependListener(new MergeGuard());
            }
        }
    }

    /** Returns the omitted attributes that the application has not set since the entity was copied. */
    private static List<String> missingAttributes(Object entity) {
        List<String> omitted = COPIES.isEmpty() ? null : COPIES.get(new WeakIdentity(entity, null));
        return omitted == null
                ? List.of()
                : omitted.stream().filter(name -> isNull(entity, name)).toList();
    }

    private static boolean isNull(Object entity, String attribute) {
        Field field = ReflectionUtils.findField(entity.getClass(), attribute);
        return field != null && field.trySetAccessible() && ReflectionUtils.getField(field, entity) == null;
    }

    /** Runs before Hibernate's own listener, for direct and for cascaded merges. */
    private static final class MergeGuard implements MergeEventListener {

        @Override
        public void onMerge(MergeEvent event) {
            Object entity = event.getOriginal();
            List<String> missing = missingAttributes(entity);
            if (!missing.isEmpty()) {
                throw new IllegalStateException("The " + entity.getClass().getName() + " was not saved: it is a task's"
                        + " copy of the caller's user, and saving the copy would erase " + String.join(", ", missing)
                        + ". Load the entity by its id, and change the loaded entity.");
            }
        }

        @Override
        public void onMerge(MergeEvent event, MergeContext alreadyMerged) {
            onMerge(event);
        }
    }
}
