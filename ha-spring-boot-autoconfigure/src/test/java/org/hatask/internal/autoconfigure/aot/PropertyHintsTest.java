package org.hatask.internal.autoconfigure.aot;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.RecordComponent;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.boot.context.properties.bind.BindableRuntimeHintsRegistrar;

/** Spring Boot finds a section in another file only through {@code @NestedConfigurationProperty}. */
class PropertyHintsTest {

    private final RuntimeHints hints = new RuntimeHints();

    @Test
    void everySectionHasAReflectionHint() {
        BindableRuntimeHintsRegistrar.forTypes(HaProperties.class).registerHints(hints);

        assertHasHints(HaProperties.class);
    }

    private void assertHasHints(Class<?> section) {
        assertThat(hints.reflection().getTypeHint(section))
                .as(section.getName())
                .isNotNull();
        for (RecordComponent component : section.getRecordComponents()) {
            if (component.getType().isRecord()) {
                assertHasHints(component.getType());
            }
        }
    }
}
