package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.core.annotation.AnnotationUtils;

/** Compares the public API with its listing in {@code modules/api.txt}, so that every change of the API is visible in a review. */
class ApiTest {

    private static final Path LISTING = PublishedSource.ROOT.resolve("modules/api.txt");
    private static final String UPDATE = ".ci/test verification/project-checks ApiTest -Dapi.update=true";
    private static final int SHOWN_MODIFIERS =
            Modifier.PROTECTED | Modifier.STATIC | Modifier.ABSTRACT | Modifier.FINAL;

    private static final List<String> api = new ArrayList<>();

    @BeforeAll
    static void listTheApi() throws Exception {
        api.add("# The public API. To update this file, run: " + UPDATE);
        for (PublishedSource source : PublishedSource.all()) {
            if (source.isInAutoConfigurationPackage()) {
                // Only the name is API. The classes for Spring Boot 3 cannot be loaded here.
                if (Files.readString(source.file()).contains("\npublic ")) {
                    api.addAll(List.of("", "auto-configuration " + source.typeName()));
                }
            } else if (source.isApi()) {
                list(Class.forName(source.typeName(), false, ApiTest.class.getClassLoader()));
            }
        }
    }

    @Test
    void theListingIsCurrent() throws IOException {
        if (Boolean.getBoolean("api.update")) {
            Files.writeString(LISTING, String.join("\n", api) + "\n");
        }
        assertThat(LISTING)
                .as("The API has changed. If that is intended, run: " + UPDATE)
                .hasContent(String.join("\n", api));
    }

    @Test
    void noSignatureMentionsAnInternalType() {
        assertThat(api).filteredOn(line -> line.contains("org.hatask.internal")).isEmpty();
    }

    @Test
    void everyPublishedTypeIsApiOrInternal() throws IOException {
        assertThat(PublishedSource.all())
                .filteredOn(source -> !source.isApi() && !source.typeName().startsWith("org.hatask.internal."))
                .isEmpty();
    }

    /** A record freezes its constructor, so it cannot gain a component. */
    @Test
    void noTypeIsARecord() {
        assertThat(api).filteredOn(line -> line.startsWith("record ")).isEmpty();
    }

    private static void list(Class<?> type) {
        if (!isVisible(type.getModifiers())) {
            return;
        }
        api.add("");
        api.add(describeType(type));
        Stream.<Member[]>of(type.getDeclaredFields(), type.getDeclaredConstructors(), type.getDeclaredMethods())
                .flatMap(members -> Stream.of(members)
                        .filter(member -> isVisible(member.getModifiers()) && !member.isSynthetic())
                        .filter(member -> !member.getName().matches("equals|hashCode|toString")
                                && !(type.isEnum() && member.getName().matches("values|valueOf")))
                        .sorted(Comparator.comparing(Member::getName).thenComparing(ApiTest::describe)))
                .forEach(member -> api.add("    " + describe(member)));
        Stream.of(type.getDeclaredClasses())
                .sorted(Comparator.comparing(Class::getName))
                .forEach(ApiTest::list);
    }

    private static String describeType(Class<?> type) {
        Stream<String> supertypes = Stream.concat(
                        Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .map(ApiTest::name)
                .filter(name -> !name.matches("Object|Record|Annotation|Enum<.*"));
        return kind(type) + " " + type.getName() + typeParameters(type.getTypeParameters())
                + join(" : ", supertypes, "");
    }

    private static String kind(Class<?> type) {
        if (type.isInterface()) {
            return type.isAnnotation() ? "@interface" : "interface";
        } else if (type.isEnum()) {
            return "enum";
        }
        return type.isRecord() ? "record" : modifiers(type.getModifiers()) + "class";
    }

    private static String describe(Member member) {
        if (member instanceof Field field) {
            return field.isEnumConstant()
                    ? field.getName()
                    : modifiers(field.getModifiers()) + name(field.getAnnotatedType()) + " " + field.getName();
        }
        Executable code = (Executable) member;
        String signature = "("
                + join("", Stream.of(code.getAnnotatedParameterTypes()).map(ApiTest::name), "") + ")"
                + join(" throws ", Stream.of(code.getGenericExceptionTypes()).map(ApiTest::name), "");
        if (!(code instanceof Method method)) {
            return modifiers(code.getModifiers()) + "new" + signature;
        }
        Object preset = method.getDefaultValue();
        return modifiers(method.getModifiers()) + (typeParameters(method.getTypeParameters()) + " ").stripLeading()
                + name(method.getAnnotatedReturnType()) + " " + method.getName() + signature
                + (preset == null ? "" : " default " + describeValue(preset));
    }

    /** Avoids the text of an annotation, which differs between JDKs. */
    private static String describeValue(Object value) {
        if (value instanceof Object[] values) {
            return "{" + join("", Stream.of(values).map(ApiTest::describeValue), "") + "}";
        } else if (value instanceof Retry retry && retry.maxAttempts() == Integer.MIN_VALUE) {
            return "@Retry(maxAttempts = Integer.MIN_VALUE) # marks that the task declares no retry";
        } else if (value instanceof Annotation annotation) {
            return "@" + name(annotation.annotationType()) + join("(", changedAttributes(annotation), ")");
        }
        return value instanceof String ? "\"" + value + "\"" : value.toString();
    }

    /** Describes the attributes that differ from the annotation's own defaults. */
    private static Stream<String> changedAttributes(Annotation annotation) {
        return new TreeMap<>(AnnotationUtils.getAnnotationAttributes(annotation))
                .entrySet().stream()
                        .filter(attribute -> !Objects.deepEquals(
                                attribute.getValue(), AnnotationUtils.getDefaultValue(annotation, attribute.getKey())))
                        .map(attribute -> attribute.getKey() + " = " + describeValue(attribute.getValue()));
    }

    private static String typeParameters(TypeVariable<?>[] variables) {
        return join("<", Stream.of(variables).map(variable -> variable.getName() + bounds(variable)), ">");
    }

    private static String bounds(TypeVariable<?> variable) {
        return join(
                " extends ",
                Stream.of(variable.getBounds())
                        .filter(bound -> bound != Object.class)
                        .map(ApiTest::name),
                "");
    }

    private static String name(AnnotatedType type) {
        return (type.isAnnotationPresent(Nullable.class) ? "@Nullable " : "") + name(type.getType());
    }

    /** Leaves out the packages of the JDK and of the API. */
    private static String name(Type type) {
        return type.getTypeName().replaceAll("\\b(javax?(\\.[a-z]+)+|org\\.hatask(\\.spi|\\.test)?)\\.(?=[A-Z])", "");
    }

    private static String modifiers(int modifiers) {
        return (Modifier.toString(modifiers & SHOWN_MODIFIERS) + " ").stripLeading();
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static String join(String prefix, Stream<String> parts, String suffix) {
        String joined = parts.collect(Collectors.joining(", "));
        return joined.isEmpty() ? "" : prefix + joined + suffix;
    }
}
