package org.hatask.internal.codec.initial;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.NullUnmarked;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.core.KotlinDetector;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;

/**
 * Tells whether the declaration of a field or a parameter allows null. Spring 6.2 lacks {@code Nullness}, and only the class file has the
 * annotations of Kotlin and Lombok.
 */
final class Nullability extends ClassVisitor {

    private static final Set<String> NON_NULL =
            Set.of("org.jspecify.annotations.NonNull", "org.jetbrains.annotations.NotNull", "lombok.NonNull");

    /** By the name of a field, or by the name and descriptor of a method followed by the index of a parameter. */
    private final MultiValueMap<String, String> annotations = new LinkedMultiValueMap<>();

    private Nullability() {
        super(SpringAsmInfo.ASM_VERSION);
    }

    static boolean isNullable(Field field) {
        return !field.getType().isPrimitive() && allowsNull(field, field.getName(), field.getAnnotatedType());
    }

    static boolean isNullable(Method method, int index) {
        String key = method.getName() + Type.getMethodDescriptor(method) + index;
        return !method.getParameterTypes()[index].isPrimitive()
                && allowsNull(method, key, method.getAnnotatedParameterTypes()[index]);
    }

    private static <M extends Member & AnnotatedElement> boolean allowsNull(M member, String key, AnnotatedType type) {
        Class<?> owner = member.getDeclaringClass();
        Nullability reader = new Nullability();
        try {
            ClassAnalysis.readClassFile(owner, reader);
        } catch (IOException e) {
            return false;
        }
        List<String> names = new ArrayList<>(reader.annotations.getOrDefault(key, List.of()));
        Stream.of(type.getAnnotations()).map(Annotation::annotationType).forEach(each -> names.add(each.getName()));
        boolean isNonNull = !Collections.disjoint(names, NON_NULL) || KotlinDetector.isKotlinType(owner);
        // Like Spring, this accepts the Nullable of any library.
        return names.stream().anyMatch(name -> name.endsWith(".Nullable")) || !(isNonNull || isMarked(member, owner));
    }

    /** Asks the innermost scope that has one of JSpecify's two annotations. */
    private static boolean isMarked(AnnotatedElement member, Class<?> owner) {
        Stream<Class<?>> classes = Stream.iterate(owner, Objects::nonNull, Class::getEnclosingClass);
        return Stream.of(Stream.of(member), classes, Stream.of(owner.getPackage(), owner.getModule()))
                .<AnnotatedElement>flatMap(scopes -> scopes)
                .filter(each ->
                        each.isAnnotationPresent(NullMarked.class) != each.isAnnotationPresent(NullUnmarked.class))
                .limit(1)
                .anyMatch(each -> each.isAnnotationPresent(NullMarked.class));
    }

    @Override
    public FieldVisitor visitField(int access, String name, String descriptor, String generics, Object value) {
        return new FieldVisitor(api) {
            @Override
            public @Nullable AnnotationVisitor visitAnnotation(String annotation, boolean visible) {
                return add(name, annotation);
            }
        };
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String descriptor, String generics, String[] thrown) {
        return new MethodVisitor(api) {
            @Override
            public @Nullable AnnotationVisitor visitParameterAnnotation(int index, String annotation, boolean visible) {
                return add(name + descriptor + index, annotation);
            }
        };
    }

    private @Nullable AnnotationVisitor add(String key, String annotation) {
        annotations.add(key, Type.getType(annotation).getClassName());
        return null;
    }
}
