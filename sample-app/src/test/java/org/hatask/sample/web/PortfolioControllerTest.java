package org.hatask.sample.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.closeTo;
import static org.hamcrest.Matchers.hasSize;
import static org.hamcrest.Matchers.startsWith;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.jsonPath;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.DoubleStream;
import org.hatask.NoNodeAvailableException;
import org.hatask.sample.DeskProperties;
import org.hatask.sample.ThisNode;
import org.hatask.sample.pricing.Portfolios;
import org.hatask.sample.pricing.PricingService;
import org.hatask.sample.pricing.Valuation;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.annotation.Import;
import org.springframework.http.MediaType;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.ResultActions;

/** A web slice has no cluster, so the task is an ordinary method here. */
@WebMvcTest(controllers = PortfolioController.class, properties = "ha.node.id=n1")
@EnableConfigurationProperties(DeskProperties.class)
@Import({Portfolios.class, PricingService.class, ThisNode.class})
class PortfolioControllerTest {

    private static final String HEADER = "id,underlying,kind,style,spot,strike,rate,dividend,volatility,maturity\n";
    private static final String ROW = "A,X,PUT,AMERICAN,36,40,0.06,0,0.2,1\n";

    /**
     * The finite-difference column in table 1 of Longstaff and Schwartz (2001), "Valuing American Options by Simulation". Most prices
     * of the lattice are slightly higher, because the paper allows only 50 exercise dates a year.
     */
    private static final double[] PUBLISHED = {
        4.478, 4.840, 7.101, 8.508, 3.250, 3.745, 6.148, 7.670, 2.314, 2.885,
        5.312, 6.920, 1.617, 2.212, 4.582, 6.248, 1.110, 1.690, 3.948, 5.647
    };

    @Autowired
    private MockMvc mvc;

    @MockitoSpyBean
    private PricingService pricing;

    @Test
    void shippedPortfolioHasThePublishedPrices() throws Exception {
        ResultActions response = send(Files.readString(Path.of("portfolio.csv")))
                .andExpect(status().isOk())
                .andExpect(jsonPath("$.valuations", hasSize(PUBLISHED.length)))
                .andExpect(jsonPath(
                        "$.total", closeTo(DoubleStream.of(PUBLISHED).sum(), 0.02 * PUBLISHED.length), Double.class))
                .andExpect(jsonPath("$.millis").isNumber())
                .andExpect(jsonPath("$.calls.n1").value(PUBLISHED.length));

        for (int i = 0; i < PUBLISHED.length; i++) {
            response.andExpect(jsonPath("$.valuations[" + i + "].price", closeTo(PUBLISHED[i], 0.02), Double.class));
        }
    }

    @Test
    void badRowIsRefusedBeforeAnyCall() throws Exception {
        send(HEADER + ROW + ROW.replace("0.2", "20"))
                .andExpect(status().isBadRequest())
                .andExpect(jsonPath("$.detail").value("line 3: volatility must be a number from 0.05 to 3, not '20'"));

        verify(pricing, never()).pricePrecisely(any());
    }

    @Test
    void tooManyRowsAreRefusedAtTheFirstRowBeyondTheLimit() throws Exception {
        send(HEADER + ROW.repeat(300))
                .andExpect(status().isBadRequest())
                .andExpect(jsonPath("$.detail").value("line 202: a file can have at most 200 contracts"));
    }

    @Test
    void hugeBodyIsRefused() throws Exception {
        send(HEADER + "\n".repeat(1_000_000) + ROW)
                .andExpect(status().isBadRequest())
                .andExpect(jsonPath("$.detail", startsWith("a file can have at most 1 MB")));
    }

    @Test
    void emptyBodyIsRefused() throws Exception {
        send("").andExpect(status().isBadRequest())
                .andExpect(jsonPath("$.detail", startsWith("line 1: expected the header")));
    }

    @Test
    void defaultContentTypeOfCurlIsRefused() throws Exception {
        mvc.perform(post("/portfolio")
                        .contentType(MediaType.APPLICATION_FORM_URLENCODED)
                        .content(HEADER + ROW))
                .andExpect(status().isUnsupportedMediaType());
    }

    @Test
    void failedCallFailsTheRequestAndCancelsTheOtherCalls() throws Exception {
        CompletableFuture<Valuation> waiting = new CompletableFuture<>();
        doReturn(CompletableFuture.failedFuture(new NoNodeAvailableException("none", "task", "t1")))
                .doReturn(waiting)
                .when(pricing)
                .pricePrecisely(any());

        send(HEADER + ROW + ROW).andExpect(status().isServiceUnavailable());

        assertThat(waiting).isCancelled();
    }

    private ResultActions send(String csv) throws Exception {
        return mvc.perform(post("/portfolio").contentType("text/csv").content(csv));
    }
}
