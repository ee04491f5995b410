package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.console.Shops.startShipping;

import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests the page of one task. */
@Proof
class ConsoleTaskPageTest extends ConsoleFixture {

    @Test
    void aFailedTaskShowsItsStepsAndValuesAsText() throws Exception {
        HaTasks durable = startShipping();
        try {
            String id = durable.prepare("orders.fulfil", 7L, "long ".repeat(1000), List.of("<i>book</i>"))
                    .submit()
                    .id();
            open("shipping", "tasks");
            browser.awaitText("#durable", "orders.fulfil(7, \"long long", "…)");
            judge("long-call");
            browser.goTo("#/tasks/task?id=" + id);
            browser.awaitText("#failure", "In the step mail", "the mailbox is full");
            browser.awaitText("#values", "{\n  \"order\": 7,\n  \"customer\": \"long long", "…");
            browser.awaitText("#steps", "charge", "\"number\": \"R-1\"", "pack <i>book</i>");
            assertThat(browser.text("[data-key=step-3]")).contains("mail", "FAILED");
            assertThat(browser.text("#stack-trace"))
                    .contains("Orders.fulfil(", "frames of HA Task")
                    .doesNotContain("org.hatask", "reflect.");
            browser.click("#stack-trace summary");
            browser.awaitText("#stack-trace", "at org.hatask.");
            judge("steps");

            confirm(button("Restart orders.fulfil"));
            browser.awaitText("#steps", "R-2");
        } finally {
            nodes.stop("shipping");
        }
    }

    @Test
    void anAttemptLinksToItsLogLinesUnlessAStoredValueIsUnsafe() {
        HaTasks durable = startShipping();
        try {
            String id = durable.prepare("orders.fulfil", 1L, "anna", List.of("tea"))
                    .submit()
                    .id();
            await().until(() -> durable.find(id).orElseThrow().state() == TaskState.SUCCEEDED);
            new JdbcTemplate(nodes.bean("shipping", DataSource.class))
                    .update("UPDATE ha_task_history SET attempts = ? WHERE id = ?", """
                        [[1,"n1",0,60000,61500,"FAILED",null,"RERUN",false,null],
                         [2,"n1&q=*",0,60000,61500,"FAILED",null,"RERUN",false,null],
                         [3,"..",0,60000,61500,"FAILED",null,"RERUN",false,null],
                         [4,"n2",0,60000,null,null,null,"RERUN",false,null]]\
                        """, id);
            open("shipping");
            browser.goTo("#/tasks/task?id=" + id);
            browser.awaitText("#attempts", "Log lines");

            assertThat(logLink(1))
                    .isEqualTo("https://logs.example.com/n1?q=" + id
                            + "&ms=0-121500&at=1970-01-01T00:00:00.000Z/1970-01-01T00:02:01.500Z");
            assertThat(List.of(logLink(2), logLink(3))).containsOnly("");
            assertThat(Instant.parse(logLink(4).replaceFirst(".*/", "")))
                    .as("the end for a running attempt")
                    .isAfter(durable.find(id).orElseThrow().submittedAt());
        } finally {
            nodes.stop("shipping");
        }
    }

    private static String logLink(int attempt) {
        return browser.evaluate("document.querySelector('[data-key=attempt-" + attempt + "] a')?.href ?? ''")
                .asText();
    }
}
