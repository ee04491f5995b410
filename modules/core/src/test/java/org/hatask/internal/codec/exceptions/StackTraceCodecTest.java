package org.hatask.internal.codec.exceptions;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.execute.Nesting;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.intercept.HaTaskInterceptor;
import org.hatask.internal.link.LinkTransport;
import org.junit.jupiter.api.Test;

/** The codec does not depend on the core module, and so refers to its classes by name. These tests detect a rename. */
class StackTraceCodecTest {

    @Test
    void namesTheClassThatInvokesTasks() {
        assertThat(StackTraceCodec.INVOKER).isEqualTo(TaskInvoker.class.getName());
    }

    @Test
    void namesThePackagesBetweenTheCallerAndTheCodec() {
        assertThat(Stream.of(
                                StateFormat.class,
                                TaskCodec.class,
                                Nesting.class,
                                Dispatcher.class,
                                HaTaskInterceptor.class,
                                LinkTransport.class)
                        .map(type -> type.getPackageName() + "."))
                .containsExactlyInAnyOrderElementsOf(StackTraceCodec.ENGINE_PACKAGES);
    }

    @Test
    void omitsItsOwnFramesFromTheFramesOfTheCaller() throws ValueCodecException {
        Throwable error = new IllegalStateException();
        error.setStackTrace(new StackTraceElement[0]);

        StackTraceCodec.appendCallerFrames(error);

        assertThat(error.getStackTrace())
                .isNotEmpty()
                .extracting(StackTraceElement::getClassName)
                .doesNotContain(StackTraceCodec.class.getName());
    }
}
