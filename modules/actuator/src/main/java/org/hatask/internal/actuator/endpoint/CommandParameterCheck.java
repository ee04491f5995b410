package org.hatask.internal.actuator.endpoint;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.hatask.internal.actuator.stored.StoreRequests;
import org.hatask.internal.text.OneLine;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.invoke.ParameterMappingException;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;

/**
 * Refuses a command of {@link HaEndpoint} that has an unknown or malformed parameter. Spring Boot drops unknown parameters, so a misspelled
 * filter would make the command apply to more tasks than intended. So would a filter whose value is null.
 *
 * <p>Also ensures that only the path selects what is read or changed, because security rules see only the path. Spring Boot lets the query
 * or the body replace a path variable of the same name. So the endpoint takes its path as an array, which no query or body can yield.
 * Thread-safe.
 */
public final class CommandParameterCheck implements OperationInvokerAdvisor {

    private static final EndpointId ENDPOINT = EndpointId.of("ha");

    /** The path variable, which Spring Boot passes together with the parameters. */
    private static final String PATH = "path";

    /** Spring Security accepts its token as a query parameter. */
    private static final String CSRF = "_csrf";

    /** Without one of these parameters, a command applies to more tasks, schedules or masters. */
    private static final List<String> FILTERS =
            List.of("id", "task", "state", "key", "error", "unresolved", "asOf", "atMost", "group", "epoch");

    private static final List<String> NODE_PARAMETERS = List.of("action", "node", "group", "epoch", "why");

    private static final Map<String, List<String>> PARAMETERS_BY_SECTION = Map.of(
            "durable",
                    List.of(
                            "action",
                            "id",
                            "task",
                            "state",
                            "key",
                            "error",
                            "unresolved",
                            "asOf",
                            "after",
                            "atMost",
                            "why"),
            "schedules", List.of("action", "task", "id", "cron", "zone", "scheduledTime", "skipMissed", "why"),
            "batches", List.of("action", "id", "why"),
            "limits", List.of("action", "name", "concurrency", "rate", "why"));

    @Override
    public OperationInvoker apply(
            EndpointId endpoint, OperationType type, OperationParameters parameters, OperationInvoker invoker) {
        if (!endpoint.equals(ENDPOINT)) {
            return invoker;
        }
        boolean hasPath =
                parameters.stream().anyMatch(parameter -> parameter.getName().equals(PATH));
        return context -> {
            Map<String, Object> arguments = givenArguments(context);
            if (!((hasPath ? arguments.remove(PATH) : new String[0]) instanceof String[] path)) {
                return refuse("'path' is not a parameter. Name the section in the URL.");
            }
            if (type == OperationType.READ) {
                return invoker.invoke(context);
            }
            List<String> known = hasPath ? PARAMETERS_BY_SECTION.get(String.join("/", path)) : NODE_PARAMETERS;
            if (known == null) {
                return new WebEndpointResponse<>(new StoreRequests.Message("This section has no commands."), 404);
            }
            Optional<String> unknown = findUnknown(arguments, known);
            if (unknown.isPresent()) {
                return refuse("'" + OneLine.of(unknown.get()) + "' is not a known parameter. Use only "
                        + String.join(", ", known) + ".");
            }
            Optional<String> nullFilter = findNullFilter(arguments);
            if (nullFilter.isPresent()) {
                return refuse("'" + nullFilter.get() + "' must have a value. Give it one, or leave it out.");
            }
            try {
                return invoker.invoke(context);
            } catch (ParameterMappingException e) {
                return refuse("'" + e.getParameter().getName() + "' must be of the type "
                        + e.getParameter().getType().getSimpleName() + ".");
            }
        };
    }

    /** Leaves out the caller and the null values of JMX, which passes every parameter of the method. */
    private static Map<String, Object> givenArguments(InvocationContext context) {
        Map<String, Object> arguments = new HashMap<>(context.getArguments());
        if (!context.canResolve(WebServerNamespace.class)) {
            arguments.remove("caller");
            arguments.values().removeIf(Objects::isNull);
        }
        return arguments;
    }

    private static Optional<String> findUnknown(Map<String, Object> arguments, List<String> known) {
        return arguments.keySet().stream()
                .filter(name -> !known.contains(name) && !name.equals(CSRF))
                .findFirst();
    }

    private static Optional<String> findNullFilter(Map<String, Object> arguments) {
        return FILTERS.stream()
                .filter(arguments::containsKey)
                // Spring converts an empty text to a null number.
                .filter(name -> arguments.get(name) == null || (name.equals("epoch") && "".equals(arguments.get(name))))
                .findFirst();
    }

    private static WebEndpointResponse<Object> refuse(String problem) {
        return new WebEndpointResponse<>(new StoreRequests.Message(problem + " Nothing was changed."), 400);
    }
}
