package org.hatask.internal.autoconfigure;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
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
 * Finds the {@link ThreadLocal} fields of an application. The JDK has no API that lists the thread-locals of a thread,
 * so this class reads the class files of the application's packages, without loading other classes than the holders.
 * Thread-safe.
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

    /** The names of the holder classes, by class loader and package. Tests start many contexts in one process. */
    private static final Map<List<Object>, List<String>> HOLDERS = new ConcurrentReferenceHashMap<>();

    private ThreadLocalFields() {}

    /** Returns the accessible thread-local fields, static or not, in these packages and in well-known libraries. */
    static List<Field> find(List<String> packages, ClassLoader loader) {
        Stream<String> own = packages.stream()
                .flatMap(
                        name -> HOLDERS
                                .computeIfAbsent(
                                        List.of(System.identityHashCode(loader), name), key -> scan(name, loader))
                                .stream());
        return Stream.concat(own, LIBRARY_HOLDERS.stream())
                .distinct()
                .flatMap(name -> fields(name, loader))
                .filter(field -> ThreadLocal.class.isAssignableFrom(field.getType()) && field.trySetAccessible())
                .toList();
    }

    private static Stream<Field> fields(String className, ClassLoader loader) {
        try {
            return Stream.of(ClassUtils.forName(className, loader).getDeclaredFields());
        } catch (ClassNotFoundException | LinkageError e) {
            return Stream.empty();
        }
    }

    private static List<String> scan(String packageName, ClassLoader loader) {
        List<String> holders = new ArrayList<>();
        String pattern = "classpath*:" + packageName.replace('.', '/') + "/**/*.class";
        try {
            for (Resource file : new PathMatchingResourcePatternResolver(loader).getResources(pattern)) {
                try (InputStream in = file.getInputStream()) {
                    addIfHolder(new ClassReader(in), holders);
                }
            }
        } catch (IOException | RuntimeException e) {
            log.debug("The package {} cannot be searched for thread-locals", packageName, e);
        }
        holders.removeIf(
                name -> name.startsWith("org.hatask.internal.") || name.equals("org.hatask.TaskContextHolder"));
        return holders;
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
