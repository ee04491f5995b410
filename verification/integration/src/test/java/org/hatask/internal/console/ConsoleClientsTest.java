package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;

import java.util.Set;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.ImportHaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.actuator.endpoint.HaReporter;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests the console of a client whose worker has another version, further tasks and no web server. */
@Proof
class ConsoleClientsTest extends ConsoleFixture {

    public interface Renderer {

        @HaTask(name = "render.pdf", delivery = DURABLE, retry = @Retry(maxAttempts = 5))
        void pdf(long id);

        @HaTask(name = "render.preview", retry = @Retry)
        String preview(long id);
    }

    static class PdfRenderer implements Renderer {

        @Override
        public void pdf(long id) {}

        @Override
        public String preview(long id) {
            return "preview " + id;
        }

        @HaTask(name = "render.reloadFonts", role = Role.ALL)
        public void reloadFonts() {}

        @Scheduled(cron = "0 0 2 29 2 *", zone = "UTC")
        @HaTask(name = "render.cleanUp")
        public void cleanUp() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    @Import(PdfRenderer.class)
    static class Worker {}

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @ImportHaTasks(Renderer.class)
    static class Api {}

    @Test
    void theConsoleNamesTheMissingTasksUntilAWorkerJoinsAndTellsTheClientFromTheWorker() throws Exception {
        Renderer renderer = nodes.start(Api.class, "api", "ha.cluster=render").getBean(Renderer.class);
        renderer.pdf(1);
        open("api");
        awaitConcern("No node has the tasks render.pdf, render.preview");
        awaitLevel("OK");
        picture("client-alone");

        nodes.start(
                Worker.class,
                "worker",
                "ha.cluster=render",
                "spring.application.version=2.0.0",
                "spring.main.web-application-type=none",
                "ha.link.port=0");
        nodes.awaitAgreement();
        assertThat(renderer.preview(2)).isEqualTo("preview 2");
        HaTasks tasks = nodes.bean("api", HaTasks.class);
        await().until(() ->
                tasks.count("render.pdf", Set.of(TaskState.SUCCEEDED)).containsValue(1L));

        browser.awaitTrue("document.getElementById('concerns').hidden");
        assertThat(nodes.bean("worker", HaReporter.class).evaluate().findings()).isEmpty();
        show("nodes");
        browser.awaitText("#nodes [data-key=api] .role", "CLIENT");
        browser.awaitText("#nodes [data-key=worker] .role", "MASTER");
        judge("client-nodes");
        show("tasks");
        browser.awaitText("#calls [data-key='render.preview']", "1 of 1");
        assertThat(browser.text("#calls")).doesNotContain("no such task");
        picture("client-tasks");
    }
}
