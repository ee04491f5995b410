package org.hatask.internal.autoconfigure.aot;

import java.util.List;
import org.hatask.internal.console.ConsolePage;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.link.tcp.TcpWire;
import org.hatask.internal.value.BatchStatusValue;
import org.hatask.internal.value.ChildValue;
import org.hatask.internal.value.DurableTaskValue;
import org.hatask.internal.value.Events;
import org.hatask.internal.value.FailedTaskValue;
import org.hatask.internal.value.NodeValue;
import org.hatask.internal.value.PartitionValue;
import org.hatask.internal.value.RemovalResultValue;
import org.hatask.internal.value.ScheduleValue;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;

/** Includes the SQL scripts, the console, the handler of links and the values of the API in a native image. */
public final class ResourceHints implements RuntimeHintsRegistrar {

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        hints.resources()
                .registerPattern(Schema.FOLDER + "/*/*.sql")
                .registerPattern(ConsolePage.TEMPLATE)
                .registerPattern(ConsolePage.LOCATION + "*");
        // Netty looks up the methods of a handler. Its jars have the hints for its own classes.
        hints.reflection().registerType(TcpWire.class, MemberCategory.INVOKE_PUBLIC_METHODS);
        // Spring finds only the interfaces in the signatures of controllers and tasks.
        BindingReflectionHintsRegistrar binding = new BindingReflectionHintsRegistrar();
        for (Class<?> type : List.of(
                BatchStatusValue.class,
                ChildValue.class,
                DurableTaskValue.class,
                Events.class,
                FailedTaskValue.class,
                NodeValue.class,
                PartitionValue.class,
                RemovalResultValue.class,
                ScheduleValue.class,
                TimingValue.class)) {
            binding.registerReflectionHints(hints.reflection(), type.getNestMembers());
        }
    }
}
