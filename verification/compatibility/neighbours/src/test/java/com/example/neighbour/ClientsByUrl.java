package com.example.neighbour;

import feign.Client;
import feign.Feign;
import feign.RequestLine;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.client.support.RestClientHttpServiceGroupConfigurer;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.client.support.WebClientHttpServiceGroupConfigurer;
import org.springframework.web.service.annotation.GetExchange;
import org.springframework.web.service.registry.HttpServiceGroup.ClientType;
import org.springframework.web.service.registry.ImportHttpServices;

/** Calls the stub at its URL through each kind of HTTP client. None of these clients asks for a load balancer. */
final class ClientsByUrl {

    private static final String HTTP_SERVICES = "org.springframework.web.service.registry.ImportHttpServices";

    private ClientsByUrl() {}

    @Configuration(proxyBeanMethods = false)
    @Profile("by-url")
    @ConditionalOnClass(name = "jakarta.servlet.Servlet")
    @SuppressWarnings("removal") // Many applications still use RestTemplate.
    static class Blocking {

        @Bean
        Probe restClient(RestClient.Builder builder, @Value("${stub}") String stub) {
            return () -> builder.build().get().uri(stub).retrieve().body(String.class);
        }

        /** The load balancer changes beans of this type, but should change only those with its annotation. */
        @Bean
        RestTemplate template() {
            return new RestTemplate();
        }

        @Bean
        Probe restTemplate(RestTemplate template, @Value("${stub}") String stub) {
            return () -> template.getForObject(stub, String.class);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Profile("by-url")
    @ConditionalOnClass(name = {"jakarta.servlet.Servlet", HTTP_SERVICES})
    @ImportHttpServices(group = "blocking", types = BlockingGroup.Service.class)
    @ImportHttpServices(group = "configured", types = BlockingGroup.Configured.class)
    static class BlockingGroup {

        interface Service {
            @GetExchange
            String get();
        }

        /** Gets its URL from a property, which the documentation recommends beside a discovery client. */
        interface Configured {
            @GetExchange
            String get();
        }

        @Bean
        Probe configuredGroup(Configured service) {
            return service::get;
        }

        @Bean
        RestClientHttpServiceGroupConfigurer urlOfRestClientGroup(@Value("${stub}") String stub) {
            return groups -> groups.filterByName("blocking").forEachClient((group, client) -> client.baseUrl(stub));
        }

        @Bean
        Probe restClientGroup(Service service) {
            return service::get;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Profile("by-url")
    @ConditionalOnClass(name = "org.springframework.boot.webclient.WebClientCustomizer")
    @ImportHttpServices(group = "reactive", types = Reactive.Service.class, clientType = ClientType.WEB_CLIENT)
    static class Reactive {

        interface Service {
            @GetExchange
            String get();
        }

        @Bean
        WebClientHttpServiceGroupConfigurer urlOfWebClientGroup(@Value("${stub}") String stub) {
            return groups -> groups.forEachClient((group, client) -> client.baseUrl(stub));
        }

        @Bean
        Probe webClientGroup(Service service) {
            return service::get;
        }

        @Bean
        Probe webClient(WebClient.Builder builder, @Value("${stub}") String stub) {
            return () -> builder.build()
                    .get()
                    .uri(stub)
                    .retrieve()
                    .bodyToMono(String.class)
                    .block();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Profile("by-url")
    @ConditionalOnClass(name = "feign.Feign")
    @EnableFeignClients(clients = OpenFeign.Declared.class)
    static class OpenFeign {

        @FeignClient(name = "declared", url = "${stub}")
        interface Declared {
            @GetMapping
            String get();
        }

        interface Built {
            @RequestLine("GET")
            String get();
        }

        @Bean
        Probe declaredFeign(Declared declared) {
            return declared::get;
        }

        @Bean
        Probe builtFeign(Client client, @Value("${stub}") String stub) {
            return Feign.builder().client(client).target(Built.class, stub)::get;
        }
    }
}
