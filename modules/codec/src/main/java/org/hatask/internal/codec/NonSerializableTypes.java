package org.hatask.internal.codec;

import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.Writer;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import java.lang.reflect.AnnotatedElement;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.Channel;
import java.nio.file.FileSystem;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.stream.BaseStream;
import javax.sql.DataSource;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.jdk.JdkTypes;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.InputStreamSource;
import org.springframework.core.io.Resource;
import org.springframework.stereotype.Component;

/**
 * Recognizes types that are not serializable because they are bound to one process: streams, threads, connections, code
 * and beans. Copying their fields to another node would not give a working object.
 */
final class NonSerializableTypes {

    private static final List<Class<?>> PROCESS_BOUND_TYPES = List.of(
            BaseStream.class,
            Iterator.class,
            InputStream.class,
            InputStreamSource.class,
            OutputStream.class,
            Reader.class,
            Writer.class,
            Future.class,
            CompletionStage.class,
            Executor.class,
            Lock.class,
            ReadWriteLock.class,
            Reference.class,
            AnnotatedElement.class,
            MethodHandle.class,
            ClassLoader.class,
            Thread.class,
            ThreadLocal.class,
            ScopedValue.class,
            Connection.class,
            Statement.class,
            ResultSet.class,
            DataSource.class,
            Socket.class,
            ServerSocket.class,
            Channel.class,
            FileSystem.class,
            Process.class);

    /** Process-bound types of optional libraries. They are listed by name, because the libraries may be absent. */
    private static final Set<String> PROCESS_BOUND_NAMES = Set.of(
            "org.reactivestreams.Publisher",
            "kotlin.sequences.Sequence",
            "kotlinx.coroutines.Job",
            "kotlinx.coroutines.channels.ReceiveChannel",
            "kotlinx.coroutines.flow.Flow",
            "org.slf4j.Logger",
            "org.apache.commons.logging.Log",
            "org.apache.logging.log4j.Logger",
            "jakarta.servlet.ServletRequest",
            "jakarta.servlet.ServletResponse",
            "jakarta.servlet.http.HttpSession",
            "jakarta.persistence.EntityManager",
            "jakarta.persistence.EntityManagerFactory",
            "org.springframework.core.env.PropertyResolver",
            "org.springframework.web.context.request.RequestAttributes",
            "org.springframework.beans.factory.BeanFactory",
            "org.springframework.context.ApplicationEventPublisher",
            "org.springframework.aop.SpringProxy");

    private NonSerializableTypes() {}

    /**
     * Returns why instances of this class are not serializable, as the rest of a sentence whose subject is the value.
     * Returns null if none of the checks finds a problem.
     */
    static @Nullable String findProblem(Class<?> type) {
        if (type.isHidden() || type.isSynthetic()) {
            return "is a lambda or other generated code, which cannot be serialized";
        }
        if (AnnotatedElementUtils.hasAnnotation(type, Component.class)) {
            return "is a " + type.getName() + ", which is a Spring bean and cannot be serialized";
        }
        if (isProcessBound(type)) {
            return "is a " + type.getName() + ", which is bound to its process and cannot be serialized"
                    + (InputStreamSource.class.isAssignableFrom(type) ? "; use a byte[] or a ByteArrayResource" : "");
        }
        return JdkClasses.isJdkClass(type) && !type.isInterface() && !Throwable.class.isAssignableFrom(type)
                ? "is a " + type.getName() + ", which is an unsupported JDK class with inaccessible fields"
                : null;
    }

    private static boolean isProcessBound(Class<?> type) {
        if (ByteArrayResource.class.isAssignableFrom(type)) {
            return false;
        }
        return PROCESS_BOUND_TYPES.stream().anyMatch(part -> part.isAssignableFrom(type))
                || Supertypes.include(type, PROCESS_BOUND_NAMES);
    }

    /** Checks a declared type like {@link #findProblem}, but considers that the values may be instances of subtypes. */
    static @Nullable String findProblemOfDeclaredType(Class<?> type) {
        if (type.getPackageName().equals("java.util.function")
                || type.getPackageName().equals("kotlin.jvm.functions")
                || type == Runnable.class
                || type == Callable.class) {
            return "is a " + type.getName() + ", which is a function and cannot be serialized";
        }
        if (type == Resource.class || type == InputStreamSource.class) {
            return null; // The value may be a ByteArrayResource.
        }
        boolean mayHaveSerializableSubtype =
                JdkClasses.isJdkClass(type) && (type.isInterface() || JdkTypes.isSupertype(type));
        return mayHaveSerializableSubtype && !isProcessBound(type) ? null : findProblem(type);
    }
}
