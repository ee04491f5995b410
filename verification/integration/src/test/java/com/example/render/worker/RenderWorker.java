package com.example.render.worker;

import com.example.render.shared.Renderer;
import org.hatask.integration.WithoutLogin;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The worker application of {@code ClientProcessTest}. */
@Configuration(proxyBeanMethods = false)
@WithoutLogin
@EnableScheduling
@Import(RecordingRenderer.class)
public class RenderWorker {

    public static void main(String[] arguments) {
        SpringApplication.run(RenderWorker.class, arguments);
    }

    @Bean
    ScopedValue<String> tenant() {
        return Renderer.TENANT;
    }
}
