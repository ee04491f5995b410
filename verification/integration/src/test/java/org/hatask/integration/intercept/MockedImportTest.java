package org.hatask.integration.intercept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.when;

import com.example.printing.Printer;
import org.hatask.HaCluster;
import org.hatask.ImportHaTasks;
import org.hatask.integration.EngineAlone;
import org.hatask.support.EachGeneration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** Tests that a mock replaces an imported interface, and does not count as its implementation. */
@EachGeneration
@DirtiesContext
@SpringBootTest(
        classes = {EngineAlone.Application.class, MockedImportTest.Api.class},
        webEnvironment = SpringBootTest.WebEnvironment.NONE)
class MockedImportTest {

    @ImportHaTasks(Printer.class)
    static class Api {}

    @MockitoBean
    private Printer printer;

    @Test
    void theMockAnswersAndTheNodeStaysAClient(@Autowired HaCluster cluster) {
        when(printer.master()).thenReturn("mock");

        assertThat(printer.master()).isEqualTo("mock");
        assertThat(cluster.master()).isEmpty();
    }
}
