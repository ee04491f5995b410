package org.hatask.internal.actuator.endpoint;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts the responses of {@link HaEndpoint} to maps, lists and plain values, so that no mapper of the application determines their names
 * or formats. WebFlux and Jersey write the result with the mapper of Spring Boot's own endpoints, which omits nulls. Spring MVC uses the
 * {@link MvcEndpointAdapter}. Thread-safe.
 */
public final class EndpointJson implements OperationInvokerAdvisor {

    /** Created by the first request, to keep the start short. */
    static final SingletonSupplier<JsonMapper> MAPPER =
            SingletonSupplier.of(() -> JsonMapper.builderWithJackson2Defaults()
                    .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS, DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .build());

    /** Spring Boot selects its mapper by the interface, and has such a class only for maps. */
    private static final class ListBody extends ArrayList<Object> implements OperationResponseBody {

        ListBody(List<?> elements) {
            super(elements);
        }
    }

    @Override
    public OperationInvoker apply(
            EndpointId endpoint, OperationType type, OperationParameters parameters, OperationInvoker invoker) {
        return endpoint.equals(EndpointId.of("ha")) ? context -> convert(invoker.invoke(context)) : invoker;
    }

    /** Converts the result of an operation, or the body of a {@link WebEndpointResponse}. Null stays null. */
    public static @Nullable Object convert(@Nullable Object result) {
        if (result instanceof WebEndpointResponse<?> response) {
            return new WebEndpointResponse<>(convert(response.getBody()), response.getStatus());
        }
        Object plain = MAPPER.obtain().convertValue(result, Object.class);
        if (plain instanceof List<?> list) {
            return new ListBody(list);
        }
        return plain instanceof Map<?, ?> map ? OperationResponseBody.of(map) : plain;
    }
}
