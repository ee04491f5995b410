package com.example.customers;

import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cache.CacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.AsyncTaskExecutor;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/** Shows the implementations that Spring has chosen by looking at the class path and the beans. */
@RestController
class ChoicesController {

    private final ApplicationContext context;

    ChoicesController(ApplicationContext context) {
        this.context = context;
    }

    @GetMapping("/choices")
    List<String> choices() {
        Stream<Object> beans = Stream.of(
                        CacheManager.class,
                        ClientHttpRequestFactoryBuilder.class,
                        AsyncTaskExecutor.class,
                        PlatformTransactionManager.class,
                        LoggingSystem.class)
                .flatMap(type -> context.getBeansOfType(type).values().stream());
        return Stream.concat(beans, context.getBean(RequestMappingHandlerAdapter.class).getMessageConverters().stream())
                .map(chosen -> chosen.getClass().getName())
                .toList();
    }
}
