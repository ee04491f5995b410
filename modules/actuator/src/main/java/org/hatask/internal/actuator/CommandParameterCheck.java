package org.hatask.internal.actuator;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.hatask.internal.text.OneLine;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.invoke.ParameterMappingException;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Refuses a command of {@link HaEndpoint} that has an unknown or malformed parameter. Spring Boot drops unknown parameters, so a misspelled
 * filter would make the command apply to more tasks than intended. So would a filter whose value is null. Thread-safe.
 */
public final class CommandParameterCheck implements OperationInvokerAdvisor {

    private static final EndpointId ENDPOINT = EndpointId.of("ha");

    /** The path variable, which Spring Boot passes together with the parameters. */
    private static final String SECTION = "section";

    /** A parameter of the method that only JMX passes. */
    private static final String CALLER = "caller";

    /** Spring Security accepts its token as a query parameter. */
    private static final Set<String> ALWAYS_ALLOWED = Set.of(SECTION, CALLER, "_csrf");

    /** Without one of these parameters, a command applies to more tasks, schedules or masters. */
    private static final List<String> FILTERS = List.of("id", "task", "state", "key", "error", "unresolved", "group");

    /** The commands for nodes have no section. */
    private static final Map<String, List<String>> PARAMETERS_BY_SECTION = Map.of(
            "", List.of("action", "node", "group", "epoch", "why"),
            "durable", List.of("action", "id", "task", "state", "key", "error", "unresolved", "asOf", "after", "why"),
            "schedules", List.of("action", "task", "id", "cron", "zone", "time", "why"),
            "batches", List.of("action", "id", "why"),
            "limits", List.of("action", "name", "concurrency", "rate", "why"));

    @Override
    public OperationInvoker apply(
            EndpointId endpoint, OperationType type, OperationParameters parameters, OperationInvoker invoker) {
        if (!endpoint.equals(ENDPOINT) || type != OperationType.WRITE) {
            return invoker;
        }
        boolean hasSection =
                parameters.stream().anyMatch(parameter -> parameter.getName().equals(SECTION));
        return context -> {
            Map<String, Object> arguments = givenArguments(context);
            List<String> known = PARAMETERS_BY_SECTION.get(hasSection ? String.valueOf(arguments.get(SECTION)) : "");
            Optional<String> unknown = known == null ? Optional.empty() : findUnknown(arguments, known);
            if (unknown.isPresent()) {
                return refuse("'" + OneLine.of(unknown.get()) + "' is not a known parameter. Use only "
                        + String.join(", ", known) + ".");
            }
            Optional<String> nullFilter = findNullFilter(arguments);
            if (nullFilter.isPresent()) {
                return refuse("'" + nullFilter.get() + "' must not be null. Give it a value, or leave it out.");
            }
            try {
                return invoker.invoke(context);
            } catch (ParameterMappingException e) {
                return refuse("'" + e.getParameter().getName() + "' must be of the type "
                        + e.getParameter().getType().getSimpleName() + ".");
            }
        };
    }

    /** Leaves out the null values of JMX, which passes every parameter of the method. */
    private static Map<String, Object> givenArguments(InvocationContext context) {
        Map<String, Object> arguments = new HashMap<>(context.getArguments());
        if (arguments.containsKey(CALLER)) {
            arguments.values().removeIf(Objects::isNull);
        }
        return arguments;
    }

    private static Optional<String> findUnknown(Map<String, Object> arguments, List<String> known) {
        return arguments.keySet().stream()
                .filter(name -> !known.contains(name) && !ALWAYS_ALLOWED.contains(name))
                .findFirst();
    }

    private static Optional<String> findNullFilter(Map<String, Object> arguments) {
        return FILTERS.stream()
                .filter(name -> arguments.containsKey(name) && arguments.get(name) == null)
                .findFirst();
    }

    private static WebEndpointResponse<Object> refuse(String problem) {
        return new WebEndpointResponse<>(new StoreRequests.Message(problem + " Nothing was changed."), 400);
    }
}
