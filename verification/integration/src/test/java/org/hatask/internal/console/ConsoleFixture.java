package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.hatask.integration.TestNodes;
import org.hatask.support.console.Axe;
import org.hatask.support.console.Browser;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;

/**
 * Base class for the tests of the console of real nodes in a real browser. Each test class gets a browser, a ZooKeeper server and a
 * task store. A test starts its own node, unless its class extends {@link DeskFixture}.
 *
 * <p>With {@code -Dpictures=true}, the tests save screenshots in {@code target/console}.
 */
@Timeout(180)
abstract class ConsoleFixture {

    private static final Path PICTURES = Path.of("target/console");

    static TestNodes nodes;
    static Browser browser;

    /** Blocks tasks until all tests of the class have finished. */
    static volatile CountDownLatch released;

    private static int checkedErrors;

    @BeforeAll
    static void start() throws Exception {
        released = new CountDownLatch(1);
        checkedErrors = 0;
        browser = Browser.start();
        nodes = new TestNodes(
                        DeskFixture.Application.class,
                        "ha.console.enabled=true",
                        "ha.groups.accounts.partitions=12",
                        "ha.durable.poll-interval=50ms",
                        "spring.application.version=7.4.1",
                        "management.endpoint.ha.access=unrestricted")
                .withTasksInH2();
    }

    @AfterAll
    static void stop() throws Exception {
        released.countDown();
        try (TestNodes startedNodes = nodes;
                Browser startedBrowser = browser) {
            nodes = null;
            browser = null;
        }
    }

    @AfterEach
    void thePageHasThrownNoException() {
        List<String> errors = browser.errors();
        List<String> unchecked = errors.subList(checkedErrors, errors.size());
        checkedErrors = errors.size();
        assertThat(unchecked).noneMatch(error -> error.contains("Uncaught") || error.contains("Content Security"));
    }

    static String page(String node) {
        return "http://127.0.0.1:" + nodes.port(node) + "/ha";
    }

    static void open(String node) {
        browser.resize(1440, 900);
        browser.preferDark(false);
        browser.open(page(node));
        browser.awaitTrue("document.querySelector('#nodes tbody tr')");
    }

    static void open(String node, String view) {
        open(node);
        show(view);
    }

    static void show(String view) {
        browser.click("nav a[href='#/" + view + "']");
        browser.awaitTrue("document.querySelector('nav [aria-current]').hash === '#/" + view + "'");
    }

    static String button(String name) {
        return "button[aria-label='" + name + "']";
    }

    static void search(String text) {
        browser.evaluate("(field => (field.focus(), field.select()))(document.querySelector('[type=search]'))");
        browser.type(text);
        browser.press("Enter");
        browser.awaitText("#title", text);
    }

    static void focus(String selector) {
        browser.awaitTrue(
                "(found => (found?.focus(), found))(document.querySelector(" + Browser.quoted(selector) + "))");
    }

    static void order(String action, String task) {
        confirm("[data-key='" + task + "'] [data-action=" + action + "]");
    }

    static void confirm(String button) {
        browser.click(button);
        // A command for many tasks counts them first, and a click on the notice's button would stop that count.
        browser.awaitTrue("document.getElementById('confirm').open");
        browser.execute("document.getElementById('notice').hidden = true");
        browser.click("#confirm-yes");
        browser.awaitTrue("document.querySelector('#notice[data-kind=done]:not([hidden])')");
    }

    static void awaitLevel(String level) {
        browser.awaitTrue("document.getElementById('level').textContent === " + Browser.quoted(level));
    }

    static void awaitConcern(String text) {
        browser.awaitTrue("document.getElementById('concerns').innerText.includes(" + Browser.quoted(text) + ")");
    }

    static void awaitCommands(String selector, String labels) {
        String buttons = "[...document.querySelectorAll('" + selector + " [data-action]')]";
        browser.awaitTrue(buttons + ".map(each => each.textContent).join(', ') === " + Browser.quoted(labels));
    }

    /** Returns the distance of an element's edge from the top of the page, in pixels. */
    static int edge(String side, String selector) {
        String box = "document.querySelector(" + Browser.quoted(selector) + ").getBoundingClientRect()";
        return browser.evaluate("scrollY + " + box + "." + side).asInt();
    }

    static void picture(String name) throws Exception {
        if (Boolean.getBoolean("pictures")) {
            browser.screenshot(PICTURES.resolve(name + ".png"));
        }
    }

    /** Checks the page on a phone screen in light mode and on a large screen in dark mode. */
    static void judge(String state) throws Exception {
        judge(state, 375, false);
        judge(state, 1440, true);
        browser.resize(1440, 900);
        browser.preferDark(false);
    }

    /** Checks the page on both screens in both modes. */
    static void judgeFully(String state) throws Exception {
        judge(state, 375, true);
        judge(state, 1920, false);
        judge(state);
    }

    static void resize(int width) {
        browser.resize(width, width < 1000 ? 812 : 900);
        browser.awaitTrue("[...document.querySelectorAll('#timeline')]"
                + ".every(box => box.firstChild?.clientWidth === box.clientWidth)");
    }

    private static void judge(String state, int width, boolean dark) throws Exception {
        String what = state + "-" + width + (dark ? "-dark" : "-light");
        browser.preferDark(dark);
        resize(width);
        picture(what);
        assertThat(browser.evaluate("document.documentElement.scrollWidth").asInt())
                .as("no horizontal overflow in " + what)
                .isLessThanOrEqualTo(width);
        Axe.assertAccessible(browser, what);
    }
}
