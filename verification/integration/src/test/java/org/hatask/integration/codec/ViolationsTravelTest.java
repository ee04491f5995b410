package org.hatask.integration.codec;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Valid;
import jakarta.validation.Validation;
import jakarta.validation.ValidatorFactory;
import jakarta.validation.constraints.Positive;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.hatask.internal.codec.StateFormat;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;

/** Copies the violations of the Hibernate Validator that this generation of Spring Boot uses. */
@Extended
class ViolationsTravelTest {

    record Line(@Positive int amount) {}

    record Order(List<@Valid Line> lines) {}

    @Test
    void manyViolationsOfOneLargeObjectArrive() throws Exception {
        Order order =
                new Order(IntStream.range(0, 3000).mapToObj(i -> new Line(-i)).toList());
        StateFormat.Values format =
                new StateFormat(16_000_000, List.of()).values(Map.of("error", Throwable.class), getClass());
        try (ValidatorFactory validators = Validation.buildDefaultValidatorFactory()) {
            byte[] json = format.write(
                    new ConstraintViolationException(validators.getValidator().validate(order)));

            ConstraintViolationException copy = (ConstraintViolationException) format.read(json, null)[0];

            assertThat(copy.getConstraintViolations())
                    .map(each -> each.getPropertyPath().toString())
                    .hasSize(3000)
                    .contains("lines[7].amount");
        }
    }
}
