package org.hatask.internal.durable.admin;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.internal.durable.model.TaskFailure;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ErrorGroupTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a.Locked: order 17 of eve@shop.example is locked.                    | a.Locked | order # of # is locked.
            a.B$C: 3f2c9a1e-7b4d-4c1a-9e2f-abcdefabcdef at 2026-03-01T02:00:00Z  | a.B$C    | # at #
            a.Sql: can't insert 'Bob', Key (name)=(Bob) in "orders_pk"           | a.Sql    | can't insert #, Key (name)=(#) in "orders_pk"
            a.Io: GET http://erp/orders/12?ids=1,2,3: a.S3Exception              | a.Io     | GET http://erp/orders/#?ids=#: a.S3Exception
            java.lang.NullPointerException                                       | java.lang.NullPointerException | ``
            a text of its own, $1                                                | THREW    | a text of its own, $#
            """)
    void valuesAreReplacedAndTheTypeIsKept(String message, String type, String pattern) {
        assertThat(ErrorGroup.of(new TaskFailure(TaskFailure.Kind.THREW, message, null)))
                .isEqualTo(new ErrorGroup(type, pattern));
    }
}
