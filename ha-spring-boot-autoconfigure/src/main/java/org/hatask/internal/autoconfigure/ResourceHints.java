package org.hatask.internal.autoconfigure;

import org.hatask.internal.console.ConsolePage;
import org.hatask.internal.jdbc.Schema;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;

/** Includes the SQL scripts and the console in a native image. */
final class ResourceHints implements RuntimeHintsRegistrar {

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        hints.resources()
                .registerPattern(Schema.FOLDER + "/*/*.sql")
                .registerPattern(ConsolePage.TEMPLATE)
                .registerPattern(ConsolePage.LOCATION + "*");
    }
}
