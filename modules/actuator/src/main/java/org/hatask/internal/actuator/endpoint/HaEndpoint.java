package org.hatask.internal.actuator.endpoint;

import static org.hatask.internal.actuator.stored.StoreRequests.respond;

import java.security.Principal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.internal.actuator.report.ClusterStatistics;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.stored.BatchOperations;
import org.hatask.internal.actuator.stored.DurableTaskCommands;
import org.hatask.internal.actuator.stored.DurableTaskReader;
import org.hatask.internal.actuator.stored.FilterParameters;
import org.hatask.internal.actuator.stored.LimitOperations;
import org.hatask.internal.actuator.stored.ScheduleOperations;
import org.hatask.internal.actuator.stored.StoreRequests;
import org.hatask.internal.actuator.stored.TaskCountsCache;
import org.hatask.internal.actuator.stored.TaskValues;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.GroupCommandHandler;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.SectionCommand;
import org.hatask.internal.context.UserContext;
import org.hatask.internal.durable.DurableTasks;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.node.ClusterParts;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * The actuator endpoint {@code /actuator/ha}, which reports masters, members and tasks, and accepts operator commands.
 * The endpoint is read-only unless {@code management.endpoint.ha.access=unrestricted}.
 *
 * <p>A <em>section</em> is the first path segment below the endpoint, such as {@code members}. {@link HaReport}
 * describes the response and defines its terms.
 */
@Endpoint(id = "ha", defaultAccess = Access.READ_ONLY)
public class HaEndpoint {

    private static final boolean HAS_SPRING_SECURITY =
            ClassUtils.isPresent("org.springframework.security.core.Authentication", HaEndpoint.class.getClassLoader());

    private static final Duration PROBE_WAIT = Duration.ofSeconds(5);

    private final HaReporter reporter;
    private final ClusterState cluster;
    private final CommandHandler commandHandler;
    private final GroupCommandHandler groups;
    private final CommandRecorder recorder;
    private final DurableTaskReader tasks;
    private final DurableTaskCommands taskCommands;
    private final ScheduleOperations schedules;
    private final BatchOperations batches;
    private final LimitOperations limits;
    private final AtomicLong finishedCommands = new AtomicLong();

    /**
     * @param isEncrypted whether the task store is encrypted
     * @param showsValues whether {@link TaskValues} are shown and searched
     */
    public HaEndpoint(
            HaReporter reporter,
            ClusterParts cluster,
            TaskManager manager,
            DurableTasks durable,
            boolean isEncrypted,
            boolean showsValues) {
        this.reporter = reporter;
        this.cluster = cluster.state();
        this.commandHandler = cluster.commands();
        this.groups = cluster.groupCommands();
        this.recorder = new CommandRecorder(commandHandler, cluster.state(), isEncrypted);
        // The history also has the commands that a load balancer has sent to other nodes.
        TaskCountsCache<TaskCounts> counts = new TaskCountsCache<>(
                manager.reads()::counts,
                () -> List.of(
                        finishedCommands.get(),
                        cluster.state().view().commands().history()),
                System::nanoTime);
        this.tasks = new DurableTaskReader(manager, manager.reads(), counts, showsValues);
        this.taskCommands = new DurableTaskCommands(manager, durable);
        this.schedules = new ScheduleOperations(manager);
        this.batches = new BatchOperations(manager, showsValues);
        this.limits = new LimitOperations(manager, counts);
    }

    /** Returns the full report. */
    @ReadOperation
    public HaReport report() {
        return reporter.report();
    }

    /**
     * Returns one section, or null (404) if the section is unknown or absent. The sections {@code durable}, {@code errors}, {@code
     * matches}, {@code activity}, {@code schedules}, {@code batches} and {@code limits} are not part of the full report, because they query
     * the store. The optional parameters apply only to these sections; see {@link FilterParameters}.
     *
     * @param path the section, or a section and the subject of a {@link #detail}. {@link CommandParameterCheck} says why it is an array
     * @param key selects tasks. In the section {@code groups}, asks for the partitions of this key
     * @param id selects one durable task
     * @param action the command whose tasks the section {@code matches} counts
     * @param after the value {@code next} of the previous page
     * @param limit the page size
     * @param search a part of the id or the task name of a schedule, or the text of a {@code TextSearch} in the section {@code durable}
     * @param children {@code failed} selects the batches with failed children
     */
    @SuppressWarnings("InvalidParam") // The comment names sections, not parameters.
    @ReadOperation
    public @Nullable Object section(
            @Selector(match = Selector.Match.ALL_REMAINING) String[] path,
            // Spring Boot recognizes optional parameters by Spring's own annotation.
            @org.springframework.lang.Nullable String task,
            @org.springframework.lang.Nullable String state,
            @org.springframework.lang.Nullable String key,
            @org.springframework.lang.Nullable String error,
            @org.springframework.lang.Nullable String unresolved,
            @org.springframework.lang.Nullable String asOf,
            @org.springframework.lang.Nullable String id,
            @org.springframework.lang.Nullable String action,
            @org.springframework.lang.Nullable String after,
            @org.springframework.lang.Nullable String limit,
            @org.springframework.lang.Nullable String search,
            @org.springframework.lang.Nullable String children,
            @org.springframework.lang.Nullable String failedFrom,
            @org.springframework.lang.Nullable String failedBefore) {
        if (path.length != 1) {
            return path.length == 2 ? detail(path[0], path[1], after, id) : null;
        }
        if (search != null && (path[0].equals("matches") || path[0].equals("errors"))) {
            return badRequest("'search' only lists tasks. Select the tasks by 'task', 'state', 'key' or 'error'.");
        }
        FilterParameters filter =
                new FilterParameters(task, state, key, error, unresolved, asOf, failedFrom, failedBefore, after);
        return respond(() -> switch (path[0]) {
            case "durable" -> tasks.overview(filter, id, search, limit);
            case "errors" -> tasks.errors(filter);
            case "matches" -> tasks.matches(action, filter);
            case "activity" -> tasks.activity(task);
            case "schedules" -> schedules.list(task, state, search, after, limit);
            case "batches" -> batches.overview(state, children, after, limit);
            case "limits" -> limits.overview();
            case "groups" ->
                key == null || !cluster.view().isJoined()
                        ? reportSection("groups")
                        : Map.of("partitions", partitionsOf(key));
            default -> reportSection(path[0]);
        });
    }

    /** Returns the partition of a key by the name of each group that has several. */
    private Map<String, HaReport.PartitionInfo> partitionsOf(String key) {
        Map<String, HaReport.PartitionInfo> byGroup = new TreeMap<>();
        for (String group : cluster.view().assignment().groups().keySet()) {
            List<HaReport.PartitionInfo> all = reporter.partitions(group);
            if (all != null && all.size() > 1) {
                byGroup.put(group, all.get(Partition.of(group, all.size(), key).number()));
            }
        }
        return byGroup;
    }

    /** The sections {@code cluster} and {@code topology}. */
    public record ClusterSection(String cluster, String topology) {}

    /** Returns a section of the full report, or null if the section is unknown or absent. */
    public @Nullable Object reportSection(String section) {
        if (section.equals("status")) {
            return status(reporter.statusWithComponents());
        }
        boolean needsStatistics =
                Set.of("members", "tasks", "components", "events").contains(section);
        HaReport report = needsStatistics ? reporter.report() : reporter.report(ClusterStatistics.NONE);
        if (report.members().isEmpty() && (section.equals("members") || section.equals("groups"))) {
            return new WebEndpointResponse<>(
                    Map.of(
                            "message",
                            "The " + section + " are not known at present, because this node has not joined."),
                    503);
        }
        return switch (section) {
            case "cluster", "topology" -> new ClusterSection(report.cluster(), report.topology());
            case "architecture" -> report.architecture();
            case "node" -> report.node();
            case "master" -> report.master();
            case "members" -> Map.of("members", report.members(), "departed", report.departed());
            case "groups" -> report.groups().isEmpty() ? null : Map.of("groups", report.groups());
            case "components" -> Map.of("components", report.components());
            case "tasks" -> Map.of("tasks", report.tasks(), "totals", report.totals(), "blocked", report.blocked());
            case "failureDetection" -> report.failureDetection();
            case "coordination" -> report.coordination();
            case "standby" -> report.standby();
            case "history" -> Map.of("history", report.history(), "actions", report.actions());
            case "events" -> Map.of("events", report.events());
            default -> null;
        };
    }

    /**
     * Responds with 503 while this node cannot call MASTER tasks and with 200 otherwise, so that a monitoring tool
     * needs only the HTTP status.
     */
    private static WebEndpointResponse<HaReport.ClusterStatus> status(HaReport.ClusterStatus status) {
        return new WebEndpointResponse<>(
                status, Boolean.TRUE.equals(status.canRun().get(HaReport.TaskCategory.MASTER)) ? 200 : 503);
    }

    /**
     * Executes an operator command and waits for the result, at most for {@code ha.election.wait}. The status is 200 if
     * the command is done, 202 if still in progress, 409 if refused without a change, 500 if failed and rolled back,
     * and 400 for an invalid request.
     *
     * @param action {@code promote}, {@code demote}, {@code drain}, {@code resume} or {@code dismiss}
     * @param node the id of the target node
     * @param group restricts the command to a group, such as {@code imports}, or to a partition, such as
     *     {@code accounts/17}
     * @param epoch the epoch that the operator has last seen. The command is refused in any other epoch, which
     *     means after a change of master. Null accepts every epoch
     * @param why the operator's reason, for the history
     */
    @WriteOperation
    public WebEndpointResponse<Object> command(
            SecurityContext caller,
            // Spring Boot recognizes optional parameters by Spring's own annotation.
            @org.springframework.lang.Nullable String action,
            @org.springframework.lang.Nullable String node,
            @org.springframework.lang.Nullable String group,
            @org.springframework.lang.Nullable Long epoch,
            @org.springframework.lang.Nullable String why) {
        OperatorAction.CommandKind kind;
        try {
            kind = ObjectUtils.caseInsensitiveValueOf(OperatorAction.CommandKind.values(), String.valueOf(action));
        } catch (IllegalArgumentException e) {
            return badRequest("'action' must be one of promote, demote, drain, resume, dismiss.");
        }
        if (node == null || node.isBlank()) {
            return badRequest("'node' must be the id of the node to " + action + ".");
        }
        CommandHandler.Command command = new CommandHandler.Command(kind, node.strip(), epoch, nameOf(caller), why);
        OperatorAction result = group == null
                ? submit(command)
                : recorder.run(
                        recorder.received(command.by(), why, "groups", action, Map.of("group", group, "node", node)),
                        () -> submit(command, group));
        return new WebEndpointResponse<>(result, status(result));
    }

    private OperatorAction submit(CommandHandler.Command command) {
        return findRefusal(command)
                .or(() -> findMissingSuccessor(command))
                .map(reason -> commandHandler.refuse(command, reason))
                .orElseGet(() -> commandHandler.submit(command).join());
    }

    private OperatorAction submit(CommandHandler.Command command, String group) {
        return findRefusal(command)
                .map(reason -> recorder.refusal(command, reason))
                .orElseGet(() -> groups.submit(command, group).join());
    }

    /** A paused or dead node stays a member until its session expires. A healthy master must not step down for that node. */
    private Optional<String> findRefusal(CommandHandler.Command command) {
        return command.kind() == OperatorAction.CommandKind.PROMOTE
                        && reporter.isUnresponsive(command.node(), PROBE_WAIT)
                ? Optional.of("Node " + command.node() + " does not respond to this node. Nothing was changed."
                        + " Choose another node, or send the command to " + command.node() + " itself.")
                : Optional.empty();
    }

    private Optional<String> findMissingSuccessor(CommandHandler.Command command) {
        boolean endsMastership = command.kind() == OperatorAction.CommandKind.DEMOTE
                || command.kind() == OperatorAction.CommandKind.DRAIN;
        return endsMastership && reporter.hasOnlyUnresponsiveSuccessors(command.node(), PROBE_WAIT)
                ? Optional.of("No node that could succeed the master " + command.node() + " responds to this node."
                        + " Nothing was changed. Start another node, or send the command to a successor.")
                : Optional.empty();
    }

    private static WebEndpointResponse<Object> badRequest(String message) {
        return new WebEndpointResponse<>(Map.of("message", message), 400);
    }

    private static int status(OperatorAction action) {
        return switch (action.result()) {
            case DONE -> 200;
            case UNDER_WAY -> 202;
            case REFUSED -> 409;
            case FAILED -> 500;
        };
    }

    /**
     * Returns the details of one subject, or null (404) if the section or the subject is unknown.
     * {@code durable/{id}} returns a durable task with its attempts. {@code groups/{name}} returns the master of each partition.
     * {@code batches/{id}} returns a batch with its failed tasks. {@code schedules/{task}} returns a schedule with its attempts.
     *
     * @param subject the name of the task or group, or the id of the durable task or batch
     * @param after the value {@code next} of the previous response for a batch
     * @param id the id of a schedule
     */
    private @Nullable Object detail(String section, String subject, @Nullable String after, @Nullable String id) {
        return respond(() -> switch (section) {
            case "durable" -> tasks.detail(subject);
            case "schedules" -> schedules.detail(subject, id);
            case "batches" -> batches.detail(subject, after);
            case "groups" -> reporter.partitions(subject);
            default -> null;
        });
    }

    /**
     * Executes an operator command in the section {@code durable}, {@code schedules}, {@code batches} or {@code limits}.
     * {@link FilterParameters} describes the parameters that select many tasks.
     *
     * @param action {@code run}, {@code cancel}, {@code retry} or {@code dismiss} for one task, a schedule or all matching tasks;
     *     {@code pause} or {@code resume} for a name or a schedule; {@code change} or {@code restore} for a
     *     schedule; {@code change} or {@code restore} for a limit; {@code cancel} or {@code retry} for a batch;
     *     {@code restart} to retry one task without its checkpoint; {@code rerun} to submit a copy of one task;
     *     {@code delete} for finished tasks or a finished batch
     * @param id the id of a durable task, a batch or a schedule. The schedule that {@code @Scheduled} declares has no id
     * @param task the task name
     * @param atMost ends a command for many tasks after this number of changes
     * @param cron the new expression for {@code change}, evaluated in {@code zone}
     * @param scheduledTime the past time for which to {@code run} a schedule, such as {@code 2026-03-01T02:00:00Z}
     * @param skipMissed {@code true} to {@code resume} a schedule without a run for the times that have passed during its pause
     * @param name the name of a limit
     * @param concurrency the new concurrency of the limit
     * @param rate the new rate of the limit, such as {@code 100/1m}
     * @param why the operator's reason, for the history
     */
    @WriteOperation
    public @Nullable Object sectionCommand(
            SecurityContext caller,
            @Selector(match = Selector.Match.ALL_REMAINING) String[] path,
            @org.springframework.lang.Nullable String action,
            @org.springframework.lang.Nullable String id,
            @org.springframework.lang.Nullable String task,
            @org.springframework.lang.Nullable String state,
            @org.springframework.lang.Nullable String key,
            @org.springframework.lang.Nullable String error,
            @org.springframework.lang.Nullable String unresolved,
            @org.springframework.lang.Nullable String asOf,
            @org.springframework.lang.Nullable String after,
            @org.springframework.lang.Nullable String atMost,
            @org.springframework.lang.Nullable String cron,
            @org.springframework.lang.Nullable String zone,
            @org.springframework.lang.Nullable String scheduledTime,
            @org.springframework.lang.Nullable String skipMissed,
            @org.springframework.lang.Nullable String name,
            @org.springframework.lang.Nullable String concurrency,
            @org.springframework.lang.Nullable String rate,
            @org.springframework.lang.Nullable String why) {
        FilterParameters filter = new FilterParameters(task, state, key, error, unresolved, asOf, null, null, after);
        Map<String, @Nullable String> parameters = new HashMap<>();
        parameters.put("id", id);
        parameters.put("task", task);
        parameters.put("state", state);
        parameters.put("key", key);
        parameters.put("error", error);
        parameters.put("unresolved", unresolved);
        parameters.put("asOf", asOf);
        parameters.put("after", after);
        parameters.put("cron", cron);
        parameters.put("zone", zone);
        parameters.put("scheduledTime", scheduledTime);
        parameters.put("skipMissed", skipMissed);
        parameters.put("name", name);
        parameters.put("concurrency", concurrency);
        parameters.put("rate", rate);
        String section = String.join("/", path);
        SectionCommand command = recorder.received(nameOf(caller), why, section, action, parameters);
        Object response = respond(() -> recorder.run(command, () -> switch (section) {
            case "durable" -> taskCommands.command(action, id, filter, atMost);
            case "schedules" -> schedules.command(action, task, id, cron, zone, scheduledTime, skipMissed);
            case "batches" -> batches.command(action, id);
            case "limits" -> limits.command(action, name, concurrency, rate);
            default -> throw new StoreRequests.RequestException(404, "This section has no commands.");
        }));
        finishedCommands.incrementAndGet();
        return response;
    }

    private static String nameOf(SecurityContext caller) {
        Principal user = caller.getPrincipal();
        if (user == null) {
            return "anonymous";
        }
        return HAS_SPRING_SECURITY ? UserContext.displayName(user) : user.getName();
    }
}
