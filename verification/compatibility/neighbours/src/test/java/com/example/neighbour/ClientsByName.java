package com.example.neighbour;

import java.net.URI;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.service.annotation.GetExchange;
import org.springframework.web.service.registry.ImportHttpServices;

/** Calls the stub by the service name {@code shop}, which needs the load balancer. */
final class ClientsByName {

    private ClientsByName() {}

    /** The discovery client is the only sign that these clients need the load balancer. */
    @Configuration(proxyBeanMethods = false)
    @Profile("own-discovery")
    @EnableFeignClients(clients = OwnDiscovery.Declared.class)
    @ImportHttpServices(group = "shop", types = OwnDiscovery.Service.class)
    static class OwnDiscovery {

        @FeignClient("shop")
        interface Declared {
            @GetMapping
            String get();
        }

        interface Service {
            @GetExchange
            String get();
        }

        record Registry(URI stub) implements DiscoveryClient {

            @Override
            public String description() {
                return "the application's registry";
            }

            @Override
            public List<ServiceInstance> getInstances(String service) {
                return List.of(new DefaultServiceInstance("1", service, stub.getHost(), stub.getPort(), false));
            }

            @Override
            public List<String> getServices() {
                return List.of("shop");
            }
        }

        @Bean
        Registry registry(@Value("${stub}") URI stub) {
            return new Registry(stub);
        }

        @Bean
        Probe declaredFeign(Declared declared) {
            return declared::get;
        }

        @Bean
        Probe restClientGroup(Service service) {
            return service::get;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Profile("balanced-template")
    @SuppressWarnings("removal") // Many applications still use RestTemplate.
    static class BalancedTemplate {

        @Bean
        @LoadBalanced
        RestTemplate template() {
            return new RestTemplate();
        }

        @Bean
        Probe restTemplate(RestTemplate template) {
            return () -> template.getForObject("http://shop", String.class);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Profile("balanced-web-client")
    static class BalancedWebClient {

        @Bean
        @LoadBalanced
        WebClient.Builder builder() {
            return WebClient.builder();
        }

        @Bean
        Probe webClient(WebClient.Builder builder) {
            return () -> builder.build()
                    .get()
                    .uri("http://shop")
                    .retrieve()
                    .bodyToMono(String.class)
                    .block();
        }
    }
}
