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
import java.util.Arrays;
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
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.stereotype.Component;

/** What is no value but a part of its process: streams, threads, connections, code and beans. */
final class StaysBehind {

    private static final List<Class<?>> PARTS_OF_THE_PROCESS = List.of(
            BaseStream.class,
            Iterator.class,
            InputStream.class,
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
            Connection.class,
            Statement.class,
            ResultSet.class,
            DataSource.class,
            Socket.class,
            ServerSocket.class,
            Channel.class,
            FileSystem.class,
            Process.class);

    /** Of libraries that the application may have or not. */
    private static final Set<String> NAMED = Set.of(
            "org.reactivestreams.Publisher",
            "org.slf4j.Logger",
            "org.apache.commons.logging.Log",
            "org.apache.logging.log4j.Logger",
            "jakarta.servlet.ServletRequest",
            "jakarta.servlet.ServletResponse",
            "jakarta.servlet.http.HttpSession",
            "jakarta.persistence.EntityManager",
            "jakarta.persistence.EntityManagerFactory",
            "org.springframework.core.io.InputStreamSource",
            "org.springframework.core.env.PropertyResolver",
            "org.springframework.web.context.request.RequestAttributes",
            "org.springframework.beans.factory.BeanFactory",
            "org.springframework.context.ApplicationEventPublisher",
            "org.springframework.aop.SpringProxy");

    private StaysBehind() {}

    /** Why values of this class do not travel, as the end of a sentence; null when nothing is against it here. */
    static @Nullable String reason(Class<?> type) {
        if (type.isHidden() || type.isSynthetic()) {
            return "is a lambda or another piece of code, which does not travel";
        }
        if (AnnotatedElementUtils.hasAnnotation(type, Component.class)) {
            return "is a " + type.getName() + ", a bean, of which every node has its own";
        }
        if (isPart(type)) {
            return "is a " + type.getName() + ", which belongs to the process that made it";
        }
        return JdkTypes.isOfJdk(type) && !type.isInterface() && !Throwable.class.isAssignableFrom(type)
                ? "is a " + type.getName() + ", whose state is closed to all but the JDK"
                : null;
    }

    private static boolean isPart(Class<?> type) {
        return PARTS_OF_THE_PROCESS.stream().anyMatch(part -> part.isAssignableFrom(type)) || isNamed(type);
    }

    private static boolean isNamed(@Nullable Class<?> type) {
        return type != null
                && (NAMED.contains(type.getName())
                        || isNamed(type.getSuperclass())
                        || Arrays.stream(type.getInterfaces()).anyMatch(StaysBehind::isNamed));
    }

    /** The same for a type as it is declared, whose values may be of other classes. */
    static @Nullable String reasonAsDeclared(Class<?> type) {
        if (type.getPackageName().equals("java.util.function") || type == Runnable.class || type == Callable.class) {
            return "is a " + type.getName() + ", which is code and does not travel";
        }
        boolean isOpen = JdkTypes.isOfJdk(type) && (type.isInterface() || JdkTypes.isSupertype(type));
        return isOpen && !isPart(type) ? null : reason(type);
    }
}
