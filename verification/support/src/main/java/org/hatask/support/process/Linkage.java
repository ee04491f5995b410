package org.hatask.support.process;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Finds the classes and members that compiled classes refer to but a class path lacks. The JVM would report these only when
 * it executes the reference. Reads the class files without loading them.
 */
public final class Linkage implements AutoCloseable {

    private static final int ASM = SpringAsmInfo.ASM_VERSION;

    /** A class on the class path. Each member is encoded with its name, its descriptor and whether the member is static. */
    private record ClassInfo(@Nullable String parent, List<String> interfaces, Set<String> members) {}

    private final URLClassLoader classPath;
    private final Map<String, @Nullable ClassInfo> known = new HashMap<>();
    private final Set<String> missing = new TreeSet<>();

    private Linkage(List<Path> classPath) throws IOException {
        URL[] urls = new URL[classPath.size()];
        for (int i = 0; i < urls.length; i++) {
            urls[i] = classPath.get(i).toUri().toURL();
        }
        this.classPath = new URLClassLoader(urls, ClassLoader.getPlatformClassLoader());
    }

    /**
     * Returns the unresolved references of HA Task's classes, each with a class that contains the reference.
     *
     * @param classPath in the JVM's format, including HA Task's modules as built by Maven
     */
    public static Set<String> missing(String classPath) throws IOException {
        List<Path> all = Stream.of(classPath.strip().split(File.pathSeparator))
                .map(Path::of)
                .toList();
        List<Path> ours = all.stream().filter(Linkage::isOurs).toList();
        if (ours.size() < 3) {
            throw new IllegalArgumentException("our modules are not all on the class path, only " + ours);
        }
        try (Linkage linkage = new Linkage(all)) {
            for (Path library : ours) {
                if (Files.isDirectory(library)) {
                    linkage.readAll(library);
                } else {
                    try (FileSystem jar = FileSystems.newFileSystem(library)) {
                        linkage.readAll(jar.getPath("/"));
                    }
                }
            }
            return linkage.missing;
        }
    }

    /** Matches the published modules, in the reactor or in a repository, except test fixtures, the starters and the copy of Jackson. */
    private static boolean isOurs(Path library) {
        String path = library.toString().replace('\\', '/');
        return !path.matches(".*((-starter|jackson)(/target/classes|[^/]*\\.jar)|-tests\\.jar)")
                && path.matches(".*/((modules/[^/]+|ha-spring-boot-autoconfigure)/target/classes|ha-[^/]+\\.jar)");
    }

    private void readAll(Path root) throws IOException {
        List<Path> classes;
        try (Stream<Path> files = Files.walk(root)) {
            classes = files.filter(file -> file.toString().endsWith(".class")).toList();
        }
        if (classes.isEmpty()) {
            throw new IllegalArgumentException("no classes in " + root);
        }
        for (Path file : classes) {
            new ClassReader(Files.readAllBytes(file)).accept(new ReferenceChecker(), ClassReader.SKIP_DEBUG);
        }
    }

    @Override
    public void close() throws IOException {
        classPath.close();
    }

    private @Nullable ClassInfo find(String name) {
        if (!known.containsKey(name)) {
            known.put(name, read(name));
        }
        return known.get(name);
    }

    private @Nullable ClassInfo read(String name) {
        try (InputStream in = classPath.getResourceAsStream(name + ".class")) {
            if (in == null) {
                return null;
            }
            ClassReader reader = new ClassReader(in);
            Set<String> members = new HashSet<>();
            reader.accept(
                    new ClassVisitor(ASM) {
                        @Override
                        public @Nullable FieldVisitor visitField(
                                int access,
                                String member,
                                String type,
                                @Nullable String generic,
                                @Nullable Object value) {
                            members.add(member(member, type, (access & Opcodes.ACC_STATIC) != 0));
                            return null;
                        }

                        @Override
                        public @Nullable MethodVisitor visitMethod(
                                int access,
                                String member,
                                String type,
                                @Nullable String generic,
                                String @Nullable [] thrown) {
                            members.add(member(member, type, (access & Opcodes.ACC_STATIC) != 0));
                            return null;
                        }
                    },
                    ClassReader.SKIP_CODE | ClassReader.SKIP_DEBUG);
            return new ClassInfo(reader.getSuperName(), List.of(reader.getInterfaces()), members);
        } catch (IOException e) {
            throw new UncheckedIOException(name, e);
        }
    }

    private static String member(String name, String type, boolean isStatic) {
        return (isStatic ? "static " : "") + name + " " + type;
    }

    /** Returns whether the member resolves. Also true if a superclass is missing, which is reported separately. */
    private boolean has(String owner, String member) {
        ClassInfo type = find(owner);
        return type == null
                || type.members().contains(member)
                || (type.parent() != null && has(type.parent(), member))
                || type.interfaces().stream().anyMatch(each -> find(each) != null && has(each, member));
    }

    /** Visits one class and records its unresolved references. */
    private final class ReferenceChecker extends ClassVisitor {

        private String self = "";

        ReferenceChecker() {
            super(ASM);
        }

        @Override
        public void visit(
                int version,
                int access,
                String name,
                @Nullable String generic,
                @Nullable String parent,
                String[] interfaces) {
            self = name;
            needType(Type.getObjectType(parent));
            for (String each : interfaces) {
                needType(Type.getObjectType(each));
            }
        }

        @Override
        public @Nullable FieldVisitor visitField(
                int access, String name, String type, @Nullable String generic, @Nullable Object value) {
            needType(Type.getType(type));
            return null;
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String type, @Nullable String generic, String @Nullable [] thrown) {
            needType(Type.getMethodType(type));
            return new MethodVisitor(ASM) {
                @Override
                public void visitTypeInsn(int opcode, String named) {
                    needType(Type.getObjectType(named));
                }

                @Override
                public void visitFieldInsn(int opcode, String owner, String field, String fieldType) {
                    need(owner, field, fieldType, opcode == Opcodes.GETSTATIC || opcode == Opcodes.PUTSTATIC);
                }

                @Override
                public void visitMethodInsn(
                        int opcode, String owner, String method, String methodType, boolean ofInterface) {
                    need(owner, method, methodType, opcode == Opcodes.INVOKESTATIC);
                }

                @Override
                public void visitInvokeDynamicInsn(
                        String method, String methodType, Handle bootstrap, Object... arguments) {
                    for (Object argument : arguments) {
                        visitLdcInsn(argument);
                    }
                }

                @Override
                public void visitLdcInsn(Object constant) {
                    if (constant instanceof Type named) {
                        needType(named);
                    } else if (constant instanceof Handle handle) {
                        need(
                                handle.getOwner(),
                                handle.getName(),
                                handle.getDesc(),
                                handle.getTag() == Opcodes.H_INVOKESTATIC);
                    }
                }
            };
        }

        private void needType(Type type) {
            switch (type.getSort()) {
                case Type.METHOD -> {
                    needType(type.getReturnType());
                    for (Type argument : type.getArgumentTypes()) {
                        needType(argument);
                    }
                }
                case Type.ARRAY -> needType(type.getElementType());
                case Type.OBJECT -> {
                    if (find(type.getInternalName()) == null) {
                        missing.add(type.getClassName() + ", in " + self);
                    }
                }
                default -> {
                    // Primitive types always resolve.
                }
            }
        }

        private void need(String owner, String name, String type, boolean isStatic) {
            needType(Type.getObjectType(owner));
            needType(Type.getType(type));
            // Arrays have only the members of Object, and the methods of both handles accept any signature.
            if (!owner.startsWith("[")
                    && !owner.matches("java/lang/invoke/(Method|Var)Handle")
                    && !has(owner, member(name, type, isStatic))) {
                missing.add(owner.replace('/', '.') + "#" + name + type + ", in " + self);
            }
        }
    }
}
