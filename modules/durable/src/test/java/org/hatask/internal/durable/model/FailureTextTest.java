package org.hatask.internal.durable.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailureTextTest {

    private static final String START = "java.lang.RuntimeException: java.sql.SQLException: no column";

    private final SQLException root = new SQLException("no column");

    @Test
    void theRootCauseComesBetweenTheClassAndTheTextOfTheWrapper() {
        assertThat(FailureText.of(new RuntimeException("bad SQL", new IOException("in between", root))))
                .isEqualTo(START + "; bad SQL");
        assertThat(FailureText.of(root)).isEqualTo("java.sql.SQLException: no column");
    }

    @Test
    void aCauseAtTheEndOfTheWrappersTextIsNotRepeated() {
        assertThat(FailureText.of(new RuntimeException(root))).isEqualTo(START);
        assertThat(FailureText.of(new RuntimeException(null, root))).isEqualTo(START);
        assertThat(FailureText.of(new RuntimeException("SQL [x]; no column", root)))
                .isEqualTo(START + "; SQL [x]");
        assertThat(FailureText.of(new RuntimeException("casino column", root))).isEqualTo(START + "; casino column");
    }

    @Test
    void aLongCauseLeavesRoomForTheWrappersText() {
        assertThat(FailureText.of(new RuntimeException("order 7", new SQLException("x".repeat(1000)))))
                .hasSizeLessThan(400)
                .endsWith("; order 7");
    }

    @Test
    void causesThatFormACycleOrThrowStillGiveAText() {
        RuntimeException cyclic = new RuntimeException("outer", root);
        root.initCause(cyclic);
        assertThat(FailureText.of(cyclic)).isEqualTo(START + "; outer");

        Exception broken = new Exception() {
            @Override
            public String getMessage() {
                throw new IllegalStateException();
            }
        };
        assertThat(FailureText.of(new RuntimeException("outer", broken)))
                .isEqualTo("java.lang.RuntimeException: outer");
    }

    /** Generated methods, such as those of a Kotlin data class, recurse without end if two entities refer to each other. */
    @Test
    void anExceptionWhoseGeneratedMethodsRecurseStillGivesAText() {
        List<Object> entities = new ArrayList<>();
        entities.add(List.of(entities));
        Exception generated = new Exception() {
            @Override
            public int hashCode() {
                return entities.hashCode();
            }

            @Override
            public boolean equals(Object other) {
                return other == this;
            }

            @Override
            public String toString() {
                return entities.toString();
            }
        };

        assertThat(FailureText.of(new RuntimeException("outer", generated)))
                .isEqualTo("java.lang.RuntimeException: outer");
    }
}
