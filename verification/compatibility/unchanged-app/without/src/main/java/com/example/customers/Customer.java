package com.example.customers;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.validation.constraints.NotNull;
import java.time.LocalDate;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.type.SqlTypes;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonNaming;

/** Hibernate writes the JSON columns with the first JSON library that it finds on the class path. */
@Entity
public class Customer {

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    public record Address(String zipCode, LocalDate since) {}

    @Id
    @NotNull
    public Long id;

    @JdbcTypeCode(SqlTypes.JSON)
    public Address address;

    @JdbcTypeCode(SqlTypes.JSON)
    public JsonNode notes;
}
