package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.console.Shops.count;
import static org.hatask.internal.console.Shops.sendMails;
import static org.hatask.internal.console.Shops.startShipping;
import static org.hatask.internal.console.Shops.startShop;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hatask.HaCluster;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.internal.cluster.Partition;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;

/** Tests the search. */
@Proof
class ConsoleSearchTest extends ConsoleFixture {

    @Test
    void tasksAreFoundByIdKeyAndNameAndTheMatchesOfAFilterAreRetried() throws Exception {
        HaTasks durable = startShop();
        try {
            sendMails(durable, 40);
            String id = durable.prepare("mail.send", "a&b #1/ü", 5).submit().id();
            open("shop");

            search(id);
            browser.awaitText("#by-id", id);
            search("a&b #1/ü");
            browser.awaitText("#by-key", id);
            browser.awaitText("#view", "were not searched", "ha.console.show-values=true");
            judgeFully("search");
            search("nothing");
            browser.awaitText("#view", "Nothing matches", "ha.console.show-values=true");
            search("MAIL.s");
            browser.click("#by-name a");
            browser.click("[data-key=chip-Failed]");
            browser.click("#errors tbody tr:nth-child(1) th a");
            browser.awaitText("#durable", "error: order # is locked");

            browser.click(button("Retry all matching tasks"));
            browser.awaitText("#confirm-title", "Retry 8 tasks?");
            assertThat(browser.evaluate("document.activeElement.textContent").asText())
                    .isEqualTo("Back");
            picture("retry-all");
            browser.click("#confirm-yes");

            browser.awaitText("#notice", "8 were changed.");
            await().until(() -> count(durable, TaskState.SUCCEEDED) == 37);
            assertThat(durable.list("mail.send", Set.of(TaskState.FAILED), 10))
                    .hasSize(4)
                    .allMatch(task -> task.attempts() == 2);
            browser.awaitText("#durable", "No task matches.");
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void aKeyIsFoundWithItsPartitionAndTheMasterOfThatPartition() throws Exception {
        nodes.startAll("n1", "n2");
        try {
            List<String> keys = List.of("ACC-1", "ACC-2", "a&b #1/ü");
            open("n2");
            for (String key : keys) {
                search(key);
                String partition = Partition.of("accounts", 12, key).toString();
                browser.awaitTrue("document.querySelector('#by-partition a')?.textContent === '" + partition + "'");
                await().untilAsserted(() -> assertThat(Stream.of("n1", "n2")
                                .filter(id -> nodes.bean(id, HaCluster.class).isMaster("accounts", key)))
                        .containsExactly(browser.text("#by-partition [data-label=Master] div")));
            }
            assertThat(browser.text("#view")).doesNotContain("Nothing matches", "imports");
            judge("key-partition");

            browser.click("#by-partition a");
            browser.awaitText(
                    "#partitions", Partition.of("accounts", 12, keys.getLast()).toString());

            search("accounts/7");
            browser.awaitText("#by-group", "accounts/7");
            assertThat(browser.text("#view")).doesNotContain("Partitions of this key");
        } finally {
            nodes.stop("n2");
            nodes.stop("n1");
        }
    }

    @Test
    void anOrderIsFoundByATextWithoutACommandForAllMatches() throws Exception {
        HaTasks durable = startShipping();
        try {
            List<String> ids = LongStream.rangeClosed(1, 30)
                    .mapToObj(order -> durable.prepare("orders.fulfil", order, "customer-" + order, List.of("tea"))
                            .submit()
                            .id())
                    .toList();
            await().until(() -> ids.stream()
                    .allMatch(id -> durable.find(id).orElseThrow().state().isFinished()));
            open("shipping");
            browser.goTo("#/tasks?task=orders.fulfil");
            browser.awaitText("#durable", "fulfil(28, \"customer-28\", [\"tea\"])");
            judge("calls-in-list");

            search("Customer-");
            browser.awaitText("#by-text", "Searched 20 tasks", "Older tasks were not searched");
            browser.click("#by-text [data-key=older]");
            browser.awaitText("#by-text", "Searched 10 tasks", "There are no older tasks");
            search("customer-14");
            browser.awaitText("#by-text", "orders.fulfil(14, \"customer-14\", [\"tea\"])", "Searched 30 tasks");
            assertThat(browser.evaluate(
                                    "[...document.querySelectorAll('[data-action]')].map(each => each.textContent).join()")
                            .asText())
                    .isEqualTo("Retry,Dismiss");
            picture("text-search");
            judge("text-search");

            browser.click("#by-text tbody th a");
            browser.awaitText("#values", "\"items\": [\n    \"tea\"\n  ]");
            picture("order");
            judge("order");

            String quoted = durable.prepare("orders.fulfil", 31L, "\"Al\" of A\\B", List.of("tea"))
                    .submit()
                    .id();
            browser.goTo("#/tasks?task=orders.fulfil&state=all");
            String shown = "[data-key='" + quoted + "'] .arguments";
            browser.awaitText(shown, "Al");
            search(browser.text(shown).replaceAll("[()]", ""));
            browser.awaitText("#by-text", quoted);
        } finally {
            nodes.stop("shipping");
        }
    }

    @Test
    void aSearchStaysWithinTheTaskNameOfTheCurrentPage() throws Exception {
        HaTasks durable = startShipping();
        try {
            String id = durable.prepare("orders.fulfil", 14L, "Anna", List.of("tea"))
                    .submit()
                    .id();
            durable.submitAll(IntStream.range(100, 2200)
                    .mapToObj(
                            order -> durable.prepare("mail.send", "Bert", order).startAfter(Duration.ofDays(1)))
                    .toList());
            open("shipping");
            browser.goTo("#/tasks?task=orders.fulfil");
            browser.awaitText("#durable", "FAILED");

            search("order=14");
            browser.awaitText("#by-text", id, "There are no older tasks");
            browser.click("[data-key=chip-Waiting]");
            browser.awaitText("#by-text", "Searched 0 tasks");
            assertThat(browser.text("#title")).isEqualTo("Search for order=14 in orders.fulfil");
            judge("search-in-name");

            browser.click("#tools a");
            browser.awaitText("#by-text", "Searched 2,000 tasks");
        } finally {
            nodes.stop("shipping");
        }
    }
}
