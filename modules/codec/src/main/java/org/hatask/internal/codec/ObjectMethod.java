package org.hatask.internal.codec;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.util.ClassUtils;

/**
 * A method, such as {@code hashCode}, that runs on decoded objects and can descend into their fields. The bytecode is
 * analyzed to find the fields that the method reads. For example, hashing an entity by its id is cheap regardless of
 * its relations, but a generated {@code hashCode} visits all relations.
 *
 * <p>Filling a set or printing an exception calls these methods, and crafted input can make one call take hours. {@link
 * DecodingBudget} uses the analysis to estimate that work in advance. {@link #copiesComponents} serves the same purpose
 * for the constructors of records.
 */
enum ObjectMethod {
    HASH("hashCode"),
    EQUALS("equals"),
    COMPARE("compareTo"),
    PRINT("toString", "getMessage", "getLocalizedMessage");

    /**
     * The names of methods that may copy a collection or an array. {@code <init>} is any constructor, such as that of a
     * list.
     */
    private static final Set<String> COPYING_METHODS =
            Set.of("copyOf", "clone", "stream", "addAll", "putAll", "toArray", "<init>");

    /**
     * The result of the analysis for one class.
     *
     * @param isOverridden whether code outside the JDK implements the method
     * @param fields the fields that the method may read
     */
    record FieldUsage(boolean isOverridden, List<Field> fields) {}

    private final List<String> methods;

    @SuppressWarnings("ImmutableEnumChecker") // A cache.
    private final ClassValue<FieldUsage> fieldUsage = new ClassValue<>() {
        @Override
        protected FieldUsage computeValue(Class<?> type) {
            return analyze(type);
        }
    };

    ObjectMethod(String... methods) {
        this.methods = List.of(methods);
    }

    FieldUsage fieldUsage(Class<?> type) {
        return fieldUsage.get(type);
    }

    /** Returns whether a constructor of this record class may copy its arguments. */
    static boolean copiesComponents(Class<?> record) {
        return new BytecodeScanner(record, List.of("<init>")).mayCopyArguments;
    }

    private FieldUsage analyze(Class<?> type) {
        List<Class<?>> hierarchy = hierarchy(type);
        boolean isOverridden = hierarchy.stream()
                .flatMap(each -> Arrays.stream(each.getDeclaredMethods()))
                .map(Method::getName)
                .anyMatch(methods::contains);
        if (!isOverridden) {
            return new FieldUsage(false, List.of());
        }
        BytecodeScanner code = new BytecodeScanner(type, methods);
        return new FieldUsage(
                true,
                hierarchy.stream()
                        .flatMap(each -> Arrays.stream(each.getDeclaredFields()))
                        .filter(field -> !Modifier.isStatic(field.getModifiers()))
                        .filter(field -> !field.getType().isPrimitive())
                        .filter(field -> code.mayReadAllFields || code.fields.contains(field.getName()))
                        .filter(Field::trySetAccessible)
                        .toList());
    }

    private static List<Class<?>> hierarchy(Class<?> type) {
        List<Class<?>> hierarchy = new ArrayList<>();
        for (Class<?> each = type; each != null && !JdkTypes.isJdkClass(each); each = each.getSuperclass()) {
            hierarchy.add(each);
        }
        return hierarchy;
    }

    /**
     * Scans the bytecode of the given methods. Follows each call to another method of the same class or of a supertype.
     * Overloads count as one method.
     */
    private static final class BytecodeScanner extends MethodVisitor {

        private final Set<String> scannedClassNames = new HashSet<>();
        private final Set<String> seenMethods = new HashSet<>();
        private final Deque<String> pendingMethods = new ArrayDeque<>();
        private final Set<String> fields = new HashSet<>();
        private boolean mayReadAllFields;
        private boolean mayCopyArguments;

        BytecodeScanner(Class<?> type, List<String> methods) {
            super(SpringAsmInfo.ASM_VERSION);
            List<Class<?>> types = hierarchy(type);
            ClassUtils.getAllInterfacesForClassAsSet(type).stream()
                    .filter(each -> !JdkTypes.isJdkClass(each))
                    .forEach(types::add);
            types.forEach(each -> scannedClassNames.add(each.getName().replace('.', '/')));
            methods.forEach(this::follow);
            try {
                List<ClassReader> classes = new ArrayList<>();
                for (Class<?> each : types) {
                    try (InputStream bytes = each.getResourceAsStream(ClassUtils.getClassFileName(each))) {
                        classes.add(new ClassReader(bytes));
                    }
                }
                while (!pendingMethods.isEmpty()) {
                    String method = pendingMethods.remove();
                    classes.forEach(each -> scan(each, method));
                }
            } catch (IOException | RuntimeException e) {
                // Without bytecode, assume the most expensive case: all fields are read and all arguments are copied.
                mayReadAllFields = true;
                mayCopyArguments = true;
            }
        }

        private void scan(ClassReader type, String method) {
            type.accept(
                    new ClassVisitor(api) {
                        @Override
                        public @Nullable MethodVisitor visitMethod(
                                int access, String name, String descriptor, String signature, String[] exceptions) {
                            return name.equals(method) ? BytecodeScanner.this : null;
                        }
                    },
                    ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        }

        private void follow(String method) {
            if (seenMethods.add(method)) {
                pendingMethods.add(method);
            }
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (opcode == Opcodes.GETFIELD && scannedClassNames.contains(owner)) {
                fields.add(name);
            }
            // A comparator in a constant may read any field.
            mayReadAllFields |= opcode == Opcodes.GETSTATIC && descriptor.equals("Ljava/util/Comparator;");
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (scannedClassNames.contains(owner)) {
                follow(name);
            } else {
                // Reflection may read any field, and so may a helper method that receives the object. The name prefix
                // matches helpers such as reflectionHashCode of Commons Lang.
                String parameters = descriptor.substring(0, descriptor.indexOf(')'));
                mayReadAllFields |= name.startsWith("reflection")
                        || owner.equals("java/lang/reflect/Field")
                        || scannedClassNames.stream().anyMatch(each -> parameters.contains("L" + each + ";"));
                // The constructors of Record and of exceptions copy no collection.
                mayCopyArguments |= COPYING_METHODS.contains(name) && !owner.matches("java/lang/(Record|.*Exception)");
            }
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            // Covers lambdas and the generated methods of a record.
            for (Object argument : arguments) {
                if (argument instanceof Handle handle && handle.getTag() == Opcodes.H_GETFIELD) {
                    fields.add(handle.getName());
                } else if (argument instanceof Handle handle && scannedClassNames.contains(handle.getOwner())) {
                    follow(handle.getName());
                }
            }
        }
    }
}
