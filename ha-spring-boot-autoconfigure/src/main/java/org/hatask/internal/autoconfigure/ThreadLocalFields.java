package org.hatask.internal.autoconfigure;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Finds the {@link ThreadLocal} fields of an application, and its classes that read Spring's thread-local of the web
 * request. The JDK has no API that lists the thread-locals of a thread, so this class reads the class files of the
 * application's packages, without loading other classes than the holders. Thread-safe.
 */
final class ThreadLocalFields {

    private static final Logger log = LoggerFactory.getLogger(ThreadLocalFields.class);

    /** The holders of libraries whose absent value gives a wrong answer instead of an error. */
    private static final List<String> LIBRARY_HOLDERS = List.of(
            "com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder",
            "com.baomidou.mybatisplus.core.plugins.InterceptorIgnoreHelper",
            "org.apache.shiro.util.ThreadContext",
            "cn.dev33.satoken.context.SaTokenContextForThreadLocalStaff",
            "cn.dev33.satoken.context.SaTokenContextForThreadLocalStorage");

    /** The names of the classes that were found in one package. */
    private record Scan(List<String> holders, List<String> requestReaders) {}

    /** The scans by class loader and package. Tests start many contexts in one process. */
    private static final Map<List<Object>, Scan> SCANS = new ConcurrentReferenceHashMap<>();

    private ThreadLocalFields() {}

    /** Returns the accessible thread-local fields, static or not, in these packages and in well-known libraries. */
    static List<Field> find(List<String> packages, ClassLoader loader) {
        Stream<String> own = scans(packages, loader).flatMap(scan -> scan.holders().stream());
        return Stream.concat(own, LIBRARY_HOLDERS.stream())
                .distinct()
                .flatMap(name -> fields(name, loader))
                .filter(field -> ThreadLocal.class.isAssignableFrom(field.getType()) && field.trySetAccessible())
                .toList();
    }

    /**
     * Returns the names of the classes that call {@code RequestContextHolder.getRequestAttributes}. That method returns
     * null in a task, whereas Spring's other ways to get the request throw.
     */
    static List<String> requestReaders(List<String> packages, ClassLoader loader) {
        return scans(packages, loader)
                .flatMap(scan -> scan.requestReaders().stream())
                .distinct()
                .sorted()
                .toList();
    }

    private static Stream<Scan> scans(List<String> packages, ClassLoader loader) {
        return packages.stream()
                .map(name -> SCANS.computeIfAbsent(
                        List.of(System.identityHashCode(loader), name), key -> scan(name, loader)));
    }

    private static Stream<Field> fields(String className, ClassLoader loader) {
        try {
            return Stream.of(ClassUtils.forName(className, loader).getDeclaredFields());
        } catch (ClassNotFoundException | LinkageError e) {
            return Stream.empty();
        }
    }

    private static Scan scan(String packageName, ClassLoader loader) {
        List<String> holders = new ArrayList<>();
        List<String> requestReaders = new ArrayList<>();
        String pattern = "classpath*:" + packageName.replace('.', '/') + "/**/*.class";
        try {
            for (Resource file : new PathMatchingResourcePatternResolver(loader).getResources(pattern)) {
                byte[] classFile = file.getContentAsByteArray();
                ClassReader reader = new ClassReader(classFile);
                String name = reader.getClassName().replace('/', '.');
                if (name.startsWith("org.hatask.internal.") || name.equals("org.hatask.TaskContextHolder")) {
                    continue;
                }
                addIfHolder(reader, holders);
                // The constant pool has the names of every class and method that the code refers to.
                String constants = new String(classFile, 0, reader.header, StandardCharsets.ISO_8859_1);
                if (constants.contains("web/context/request/RequestContextHolder")
                        && constants.contains("getRequestAttributes")) {
                    requestReaders.add(name);
                }
            }
        } catch (IOException | RuntimeException e) {
            log.debug("The package {} cannot be searched for thread-locals", packageName, e);
        }
        return new Scan(holders, requestReaders);
    }

    private static void addIfHolder(ClassReader reader, List<String> holders) {
        reader.accept(
                new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
                    @Override
                    public @Nullable FieldVisitor visitField(
                            int access, String name, String descriptor, String signature, Object value) {
                        if (descriptor.endsWith("ThreadLocal;")) {
                            holders.add(reader.getClassName().replace('/', '.'));
                        }
                        return null;
                    }
                },
                ClassReader.SKIP_CODE | ClassReader.SKIP_DEBUG);
    }
}
