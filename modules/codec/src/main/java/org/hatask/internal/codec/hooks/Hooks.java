package org.hatask.internal.codec.hooks;

import java.io.Externalizable;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.ThrowableAccess;
import org.jspecify.annotations.Nullable;

/**
 * The hooks of one class, without those of the JDK. They are found by the rules of Java serialization, except that the
 * class need not be {@code Serializable}.
 *
 * @param levels the class and its superclasses, superclasses first
 */
record Hooks(
        List<Level> levels,
        @Nullable MethodHandle writeReplace,
        @Nullable MethodHandle readResolve) {

    private static final MethodType WRITE = MethodType.methodType(void.class, ObjectOutputStream.class);
    private static final MethodType READ = MethodType.methodType(void.class, ObjectInputStream.class);
    private static final MethodType REPLACE = MethodType.methodType(Object.class);

    private static final ClassValue<Hooks> BY_CLASS = new ClassValue<>() {
        @Override
        protected Hooks computeValue(Class<?> type) {
            boolean usesStreams = !type.isRecord() && !Externalizable.class.isAssignableFrom(type);
            List<Level> levels = new ArrayList<>();
            for (Class<?> each = type; !JdkClasses.isJdkClass(each); each = each.getSuperclass()) {
                List<Field> fields = Arrays.stream(each.getDeclaredFields())
                        .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
                        .toList();
                levels.add(
                        0,
                        new Level(
                                each,
                                fields.stream().filter(StateField::isState).toList(),
                                fields.stream()
                                        .filter(field -> !StateField.isState(field))
                                        .toList(),
                                usesStreams ? findDeclared(each, "writeObject", WRITE, each) : null,
                                usesStreams ? findDeclared(each, "readObject", READ, each) : null));
            }
            return new Hooks(levels, findInherited(type, "writeReplace"), findInherited(type, "readResolve"));
        }
    };

    /** The hooks that one class of a hierarchy declares. */
    record Level(
            Class<?> type,
            List<Field> defaultFields,
            List<Field> transientFields,
            @Nullable MethodHandle writeObject,
            @Nullable MethodHandle readObject) {}

    static Hooks of(Class<?> type) {
        return BY_CLASS.get(type);
    }

    boolean hasTransientField() {
        return levels.stream().anyMatch(level -> !level.transientFields().isEmpty());
    }

    private static @Nullable MethodHandle findInherited(Class<?> type, String name) {
        for (Class<?> each = type; !JdkClasses.isJdkClass(each); each = each.getSuperclass()) {
            MethodHandle method = findDeclared(each, name, REPLACE, type);
            if (method != null) {
                return method;
            }
        }
        return null;
    }

    /**
     * Returns a method that {@code owner} declares and {@code heir} has, or null. Unlike reflection, a method handle
     * does not need the classes in the signatures of other methods.
     */
    private static @Nullable MethodHandle findDeclared(Class<?> owner, String name, MethodType type, Class<?> heir) {
        if (!ThrowableAccess.mayDeclare(owner, name)) {
            return null;
        }
        try {
            MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(owner, MethodHandles.lookup());
            MethodHandle method = lookup.findVirtual(owner, name, type);
            MethodHandleInfo info = lookup.revealDirect(method);
            boolean isInherited = (info.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
                    || (!Modifier.isPrivate(info.getModifiers())
                            && owner.getPackageName().equals(heir.getPackageName()));
            return info.getDeclaringClass() == owner && (owner == heir || isInherited) ? method : null;
        } catch (NoSuchMethodException | IllegalAccessException | IllegalArgumentException e) {
            return null;
        }
    }
}
