package com.example.customers;

import jakarta.persistence.EntityManager;
import jakarta.validation.Valid;
import java.util.List;
import org.springframework.cloud.client.circuitbreaker.CircuitBreakerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class CustomerController {

    private final EntityManager entities;
    private final JdbcTemplate jdbc;
    private final CircuitBreakerFactory<?, ?> breakers;

    CustomerController(EntityManager entities, JdbcTemplate jdbc, CircuitBreakerFactory<?, ?> breakers) {
        this.entities = entities;
        this.jdbc = jdbc;
        this.breakers = breakers;
    }

    @PostMapping("/customers")
    @Transactional
    void add(@RequestBody @Valid Customer customer) {
        entities.persist(customer);
    }

    @GetMapping("/customers/{id}")
    Customer find(@PathVariable long id) {
        return entities.find(Customer.class, id);
    }

    @GetMapping("/stored")
    String stored() {
        List<String> tables = jdbc.queryForList(
                "select table_name from information_schema.tables where table_schema = 'PUBLIC'", String.class);
        return tables + " "
                + jdbc.query(
                        "select address, notes from customer order by id",
                        (row, number) -> row.getString("address") + " " + row.getString("notes"));
    }

    @GetMapping("/rating")
    String rating() {
        return breakers.create("ratings")
                .run(
                        () -> {
                            throw new IllegalStateException("the agency is closed");
                        },
                        failure -> "no rating: " + failure.getMessage());
    }
}
