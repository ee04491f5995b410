package com.example.render.api;

import com.example.render.shared.Renderer;
import org.hatask.ImportHaTasks;
import org.hatask.integration.WithoutLogin;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The client of {@code ClientProcessTest}. */
@Configuration(proxyBeanMethods = false)
@WithoutLogin
@ImportHaTasks(Renderer.class)
public class RenderApi {

    @Bean
    ScopedValue<String> tenant() {
        return Renderer.TENANT;
    }
}
