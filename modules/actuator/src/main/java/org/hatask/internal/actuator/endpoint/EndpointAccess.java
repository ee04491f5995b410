package org.hatask.internal.actuator.endpoint;

import java.security.Principal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.hatask.internal.actuator.report.HaOverview;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.context.UserContext;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameter;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.util.ClassUtils;

/**
 * Decides who gets the details of {@link HaEndpoint} over HTTP, and who may send commands. <em>Details</em> are all texts that
 * {@link RedactedJson} hides. Roles are matched as by Spring Boot's health endpoint, and JMX is not restricted, as there. The origin of a
 * request never counts, because a proxy on this machine can make each request look local. Thread-safe.
 *
 * @param roles the roles that get details. An empty set means each logged-in user, and {@code *} means everybody
 * @param commandRoles the roles that may send commands, with the same special values
 * @param hasCommands whether the endpoint has commands at all
 */
public record EndpointAccess(Show showDetails, Set<String> roles, Set<String> commandRoles, boolean hasCommands)
        implements OperationInvokerAdvisor {

    /** The fields of a response that say what the caller lacks. The console shows their texts. */
    private static final String DETAILS_HIDDEN = "detailsHidden";

    private static final String COMMANDS_REFUSED = "commandsRefused";

    private static final String COMMANDS_NEED_ROLE = "Commands need a role of management.endpoint.ha.command-roles."
            + " If only operators can reach this port, set that property to * instead.";

    /** A reader without details may use only these parameters. Another one, such as a key, would let the reader test guesses. */
    private static final Set<String> OPEN_PARAMETERS = Set.of(
            "path", "task", "state", "unresolved", "asOf", "action", "limit", "children", "failedFrom", "failedBefore");

    /** The sections whose ids are generated, so that {@code id} and {@code after} are open too. The application chooses those of schedules. */
    private static final Set<String> WITH_GENERATED_IDS = Set.of("durable", "errors", "matches", "batches");

    private static final boolean HAS_SPRING_SECURITY = ClassUtils.isPresent(
            "org.springframework.security.core.Authentication", EndpointAccess.class.getClassLoader());

    @Override
    public OperationInvoker apply(
            EndpointId endpoint, OperationType type, OperationParameters parameters, OperationInvoker invoker) {
        if (!endpoint.equals(EndpointId.of("ha"))) {
            return invoker;
        }
        return context -> context.canResolve(WebServerNamespace.class)
                ? invokeOverHttp(type, parameters, invoker, context)
                : invoker.invoke(context);
    }

    private @Nullable Object invokeOverHttp(
            OperationType type, OperationParameters parameters, OperationInvoker invoker, InvocationContext context) {
        SecurityContext caller = callerOf(context);
        boolean getsDetails = showDetails.isShown(hasRole(caller, roles));
        boolean mayCommand = hasRole(caller, commandRoles);
        if (type != OperationType.READ && !mayCommand) {
            return refusal(COMMANDS_REFUSED, COMMANDS_NEED_ROLE, "Nothing was changed.");
        }
        if (type == OperationType.READ && !getsDetails) {
            Optional<String> closed = findClosedParameter(parameters, context.getArguments());
            if (closed.isPresent()) {
                return refusal(DETAILS_HIDDEN, whyHidden(), "So the parameter '" + closed.get() + "' is refused.");
            }
        }
        Object result = invoker.invoke(context);
        Object shown = getsDetails || result instanceof HaOverview ? result : withoutDetails(result, 200);
        return result instanceof HaReport && hasCommands && !mayCommand
                ? with(EndpointJson.convert(shown), COMMANDS_REFUSED, COMMANDS_NEED_ROLE)
                : shown;
    }

    private static SecurityContext callerOf(InvocationContext context) {
        SecurityContext caller = context.resolveArgument(SecurityContext.class);
        return caller == null || !isLogin(caller.getPrincipal()) ? SecurityContext.NONE : caller;
    }

    /** WebFlux reports the anonymous user of Spring Security as a principal. */
    static boolean isLogin(@Nullable Principal user) {
        return user != null && !(HAS_SPRING_SECURITY && UserContext.isAnonymous(user));
    }

    private static boolean hasRole(SecurityContext caller, Set<String> accepted) {
        return accepted.contains("*") || Show.WHEN_AUTHORIZED.isShown(caller, accepted);
    }

    private static Optional<String> findClosedParameter(OperationParameters parameters, Map<String, Object> arguments) {
        boolean hasGeneratedIds = arguments.get("path") instanceof String[] path
                && path.length > 0
                && WITH_GENERATED_IDS.contains(path[0]);
        return parameters.stream()
                .map(OperationParameter::getName)
                .filter(name -> arguments.get(name) != null && !OPEN_PARAMETERS.contains(name))
                .filter(name -> !(hasGeneratedIds && (name.equals("id") || name.equals("after"))))
                .findFirst();
    }

    private String whyHidden() {
        return "Keys, error messages and other details are hidden. "
                + (showDetails == Show.NEVER
                        ? "The property management.endpoint.ha.show-details is never."
                        : "They need a role of management.endpoint.ha.roles. If only operators can reach this port,"
                                + " set management.endpoint.ha.show-details=always instead.");
    }

    private static WebEndpointResponse<Object> refusal(String field, String reason, String consequence) {
        return new WebEndpointResponse<>(Map.of("message", reason + " " + consequence, field, reason), 403);
    }

    /** Keeps the status. The message of the status 400 stays too, because it describes only the request. */
    private @Nullable Object withoutDetails(@Nullable Object result, int status) {
        if (result instanceof WebEndpointResponse<?> response) {
            return response.getStatus() == 400
                    ? response
                    : new WebEndpointResponse<>(
                            withoutDetails(response.getBody(), response.getStatus()), response.getStatus());
        }
        Object body = RedactedJson.convert(result);
        if (body instanceof Map<?, ?> fields && fields.get("message") != null) {
            String outcome = status < 300 ? "The command was accepted. " : "The request has failed. ";
            body = with(body, "message", outcome + whyHidden());
        }
        return with(body, DETAILS_HIDDEN, whyHidden());
    }

    /** Adds a field to a JSON object, or to each object of a list. */
    private static @Nullable Object with(@Nullable Object body, String field, String text) {
        if (body instanceof Map<?, ?> fields) {
            Map<Object, Object> more = new LinkedHashMap<>(fields);
            more.put(field, text);
            return more;
        }
        return body instanceof List<?> list
                ? list.stream()
                        .map(each -> Objects.requireNonNull(with(each, field, text)))
                        .toList()
                : body;
    }
}
