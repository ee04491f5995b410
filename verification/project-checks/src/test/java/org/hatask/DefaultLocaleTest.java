package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that no text depends on the default locale. With an Arabic locale, {@code %d} writes digits that are invalid in SQL. */
class DefaultLocaleTest {

    private static final Pattern LOCALIZED = Pattern.compile("%[\\d$.,]*[df]|to(Lower|Upper)Case\\(\\)");

    @Test
    void numbersAndLetterCaseDoNotUseTheDefaultLocale() throws IOException {
        for (PublishedSource source : PublishedSource.all()) {
            assertThat(Files.readAllLines(source.file()))
                    .as(source.typeName())
                    .filteredOn(line -> LOCALIZED.matcher(line).find() && !line.contains("Locale.ROOT"))
                    .isEmpty();
        }
    }
}
