package org.hatask.internal.autoconfigure.store;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.Set;
import org.hatask.internal.autoconfigure.properties.NodeProperties;
import org.hatask.internal.node.NodeIdentity;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.springframework.context.support.StaticApplicationContext;

/** A database at localhost may be a proxy to a database that other hosts share. */
class LoopbackAddressTest {

    @ParameterizedTest
    @CsvSource({
        "jdbc:postgresql://localhost:6432/app, , 1",
        "jdbc:postgresql://localhost:6432/app, 127.0.0.1, 0",
        "jdbc:h2:mem:app, , 0"
    })
    void aNodeLogsThatItHasChosenTheLoopbackAddress(String url, @Nullable String host, int lines) {
        Logger log = (Logger) LoggerFactory.getLogger(NodeIdentity.class);
        Level level = log.getLevel();
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        log.addAppender(events);
        log.setLevel(Level.INFO);
        try (StaticApplicationContext context = new StaticApplicationContext()) {
            context.refresh();
            NodeIdentity identity = new NodeIdentity(
                    new NodeProperties("behind-proxy", host, null, null, true, true, 1, null, Set.of()),
                    DatabaseAddress.of(url).endpoint(false, CoordinationEndpoint.DEFAULT_DIRECTORY),
                    context);

            identity.warnAboutDefaults(identity.provisional(), false);
        } finally {
            log.detachAppender(events);
            log.setLevel(level);
        }
        assertThat(events.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("behind-proxy"))
                .hasSize(lines)
                .allSatisfy(line -> assertThat(line).contains("127.0.0.1", url, "ha.security.key", "ha.node.host"));
    }
}
