package org.hatask.internal.actuator.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.Role;
import org.hatask.internal.cluster.Coordination.CoordinationStatus;
import org.hatask.internal.cluster.HistoryEntry;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.OperatorCommands.DrainCommand;
import org.hatask.internal.health.BreakerStatus;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.link.protocol.NodeReport.RunningTask;
import org.hatask.internal.masteronly.StandbyStatus;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /actuator/ha}. The names of record components and enum constants appear in the JSON.
 *
 * <p>The report uses these terms:
 *
 * <ul>
 *   <li>A <em>member</em> is a node that is registered in the <em>coordination store</em>, ZooKeeper or a database. An
 *       <em>incarnation</em> is one run of a node, and a <em>link</em> is the connection between two nodes.
 *   <li>The <em>epoch</em> increases with every new master. The master's <em>lease</em> expires unless it is renewed.
 *   <li>A <em>group</em> is a separate mastership. Each <em>partition</em> of a group has one master, its owner.
 *   <li>A <em>call</em> is one invocation of a task, and an <em>attempt</em> is one try to execute the call on one node.
 *   <li>A <em>drained</em> node was taken out of service by an operator. A node is <em>sick</em> if too many calls to it
 *       are lost or time out. An attempt is <em>overdue</em> if it keeps running after its timeout.
 * </ul>
 *
 * @param now the time of the report, by this node's clock
 * @param status which tasks can run, and the concerns for operators
 * @param cluster the name of the cluster
 * @param topology the value of {@code ha.topology}
 * @param architecture a description of the topology
 * @param node this node
 * @param master the master, or null. During a coordination outage, this is the last known master
 * @param masterless the current period without a master, or null. During a coordination outage, this is set when
 *     the last known master reports that its lease has expired
 * @param members all members
 * @param groups the groups with their own masters; omitted if empty
 * @param components the {@code @MasterOnly} beans of all members; omitted if empty
 * @param departed the nodes that this node saw leave within the last hour and that were neither replaced nor dismissed
 * @param totals the totals of all members that have responded recently
 * @param tasks the tasks of this node, with the statistics of those members
 * @param blocked the calls on those members that are waiting for an eligible node
 * @param failureDetection the cluster-wide results of failure detection
 * @param coordination the connection to the coordination store
 * @param history the latest changes of master, oldest first
 * @param appointed the current appointment or demotion by an operator, or null
 * @param actions the latest operator commands, oldest first
 * @param events the latest events that this node has seen, oldest first
 * @param standby the state of the {@code @MasterOnly} beans on this node; null unless {@code ha.standby} is cold
 */
public record HaReport(
        Instant now,
        ClusterStatus status,
        String cluster,
        String topology,
        Architecture architecture,
        OwnNode node,
        @Nullable MasterInfo master,
        @Nullable Masterless masterless,
        List<MemberInfo> members,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<GroupInfo> groups,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<ComponentInfo> components,
        List<DepartureInfo> departed,
        CallTotals totals,
        List<TaskReport> tasks,
        List<BlockedCallsInfo> blocked,
        FailureDetectionInfo failureDetection,
        CoordinationStatus coordination,
        List<MasterChangeInfo> history,
        @Nullable AppointmentInfo appointed,
        List<HistoryEntry> actions,
        List<EventInfo> events,
        @Nullable StandbyStatus standby) {

    /**
     * The overall status of the cluster.
     *
     * @param since the start of the current level; null if the level is OK
     * @param summary a sentence that lists which tasks can run
     * @param canRun whether tasks can run, for each category that the application has. A node that starts or stops leaves out
     *     the categories that seem unable to run for a reason outside the node. A cluster that may scale to zero counts a category
     *     without a worker as able to run, until work has waited for two minutes
     * @param concerns the concerns, most severe first, except that an unreachable coordination store precedes its effects
     */
    public record ClusterStatus(
            StatusLevel level,
            @Nullable Instant since,
            String summary,
            Map<TaskCategory, Boolean> canRun,
            List<Concern> concerns) {

        public ClusterStatus {
            canRun = canRun.isEmpty() ? Map.of() : Collections.unmodifiableMap(new EnumMap<>(canRun));
            concerns = List.copyOf(concerns);
        }
    }

    /** The level of the overall status. */
    public enum StatusLevel {
        OK,
        /** Every category of tasks can run, but there is a warning. */
        DEGRADED,
        /** Some tasks cannot run. */
        OUTAGE
    }

    /** The categories of tasks whose availability is reported separately. */
    public enum TaskCategory {
        /** Tasks for the master of the cluster. */
        MASTER,
        /** Tasks for the masters of groups. The category can run only if every group can. */
        GROUP,
        WORKER,
        ANY,
        DURABLE
    }

    /** The severity of a concern. */
    public enum Severity {
        /** A condition that needs no action, such as a drained node. */
        INFO,
        WARNING,
        /** A problem that prevents tasks from running. */
        CRITICAL
    }

    /**
     * A condition that an operator should know about.
     *
     * @param node the affected node, or null
     * @param text the description; if there is a node, the rest of a sentence that starts with the node id
     * @param since the start of the condition, or null
     * @param remedy what the operator can do, or null if no action is needed
     * @param runbook the anchor of the section in docs/operations.md, such as {@code no-master}
     * @param subject the tasks, schedule, batch or component that the concern is about, or null
     */
    public record Concern(
            Severity severity,
            @Nullable String node,
            String text,
            @Nullable Instant since,
            @Nullable String remedy,
            String runbook,
            @Nullable Subject subject) {}

    /**
     * The values with which a client finds the subject of a concern. Those that do not apply are null.
     *
     * @param task the task name
     * @param taskId the id of one durable task or scheduled run
     * @param scheduleId the id of a schedule of the task; empty for {@code @Scheduled}
     * @param batchId the id of a batch
     * @param component the name of a {@code @MasterOnly} bean
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Subject(
            @Nullable String task,
            @Nullable String taskId,
            @Nullable String scheduleId,
            @Nullable String batchId,
            @Nullable String component) {

        public static final Subject NONE = new Subject(null, null, null, null);

        public Subject(
                @Nullable String task, @Nullable String taskId, @Nullable String scheduleId, @Nullable String batchId) {
            this(task, taskId, scheduleId, batchId, null);
        }

        public static Subject ofTask(String task, @Nullable String taskId) {
            return new Subject(task, taskId, null, null);
        }
    }

    /**
     * A description of the configured architecture.
     *
     * @param topology {@code ha.topology}
     * @param standby {@code ha.standby}; null unless the topology is primary-backup
     * @param election the election strategy
     * @param executes which nodes execute which tasks
     * @param whenTheMasterFails the behavior after a failure of the master
     * @param developmentServer whether the nodes share the development ZooKeeper of their machine
     */
    public record Architecture(
            String topology,
            @Nullable String standby,
            String election,
            String executes,
            String whenTheMasterFails,
            boolean developmentServer) {

        /** Adds a sentence to the text if the cluster is limited to one machine. */
        public String withLimit(String text) {
            return developmentServer
                    ? text + ". Other machines cannot join, because this node uses the development ZooKeeper"
                    : text;
        }
    }

    /**
     * An operator's choice of the master.
     *
     * @param node the appointed node; null after a demotion without an appointment
     * @param demoted the id of the node that must not be master while another node can be, or null
     * @param since the time of the command
     * @param by the operator's name; null if the first node has appointed itself, or if a failed promotion was reverted
     */
    public record AppointmentInfo(
            @Nullable String node,
            @Nullable String demoted,
            Instant since,
            @Nullable String by) {}

    /**
     * The node that created the report.
     *
     * @param role {@code MASTER} exactly while the node's lease is valid
     * @param state the node's state, or {@code JOINING} while the node is not a member
     * @param uri the node's address
     * @param since the start time of the process
     * @param inFlight the attempts that are running or queued on the node
     * @param safeToStop whether the node is drained, and has no {@link RemainingWork}
     */
    public record OwnNode(
            String id,
            String incarnation,
            NodeRole role,
            String state,
            URI uri,
            Instant since,
            int inFlight,
            boolean safeToStop) {}

    /** The role of a node. With {@code primary-backup}, the primary is the master, and the backups are the workers. */
    public enum NodeRole {
        MASTER,
        WORKER,
        CLIENT;

        public static NodeRole of(Node node, boolean isMaster) {
            return isMaster ? MASTER : node.isClient() ? CLIENT : WORKER;
        }
    }

    /**
     * What keeps a drained node from being safe to stop. Calls of {@code ALL} tasks do not count. Nodes exchange this record as JSON.
     *
     * @param tasks the tasks that are running or queued on the node, or that the node has claimed and whose outcome is not stored
     * @param calls the unfinished direct calls that the node has made before its drain, which would end with the node
     * @param master whether the node is master of the cluster
     * @param partitions the partitions of groups that the node owns, or that are being handed over to it
     * @param components the {@code @MasterOnly} beans that have not stopped
     */
    public record RemainingWork(int tasks, int calls, boolean master, long partitions, long components) {

        public static final RemainingWork NONE = new RemainingWork(0, 0, false, 0, 0);
    }

    /**
     * The master of the cluster.
     *
     * @param since the time of the promotion, by the master's clock
     * @param cause the reason for the promotion
     */
    public record MasterInfo(String id, String incarnation, long epoch, Instant since, String cause) {}

    /**
     * A period without a master.
     *
     * @param since when this node saw the last master leave or lost its coordination, by this node's clock. If this
     *     node has never seen a master, the start time of this node
     * @param former the id of the last master, or null
     * @param epoch the epoch of the last master, or null
     */
    public record Masterless(
            Instant since,
            @Nullable String former,
            @Nullable Long epoch) {}

    /**
     * A group of tasks with its own masters.
     *
     * @param partitions the number of partitions; 1 for a group without keys
     * @param masters the nodes that own partitions, sorted by id
     * @param masterless the partitions without a master, or null
     * @param drained the ids of the nodes that an operator has drained for this group; omitted if empty
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record GroupInfo(
            String name,
            int partitions,
            List<GroupMaster> masters,
            @Nullable MasterlessPartitions masterless,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Set<String> drained) {}

    /**
     * A node that owns partitions of a group.
     *
     * @param id the node id
     * @param partitions the number of owned partitions
     * @param handingOver the number of partitions in hand-over, by the id of the next master; omitted if empty
     * @param epoch the epoch of the node's most recent assignment
     * @param since the time of that assignment, by the clock of the assigning node
     * @param cause the reason for that assignment
     */
    public record GroupMaster(
            String id,
            int partitions,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Integer> handingOver,
            long epoch,
            Instant since,
            String cause) {}

    /**
     * The partitions of a group that have no master.
     *
     * @param partitions the number of such partitions
     * @param since the earliest time at which one of them lost its master, as observed by this node
     */
    public record MasterlessPartitions(int partitions, Instant since) {}

    /**
     * One partition of a group.
     *
     * @param master the id of the owner, or null
     * @param next the id of the next owner during a hand-over, or null
     * @param order the operator command that chose the current or next owner, or null
     * @param epoch the epoch of the last change of owner; 0 if the partition never had an owner
     * @param since the time of that change
     * @param cause the reason for that change
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record PartitionInfo(
            int number,
            @Nullable String master,
            @Nullable String next,
            @Nullable String order,
            long epoch,
            Instant since,
            String cause) {}

    /**
     * A {@code @MasterOnly} bean.
     *
     * @param name the bean name
     * @param group the group whose master runs the bean; null for the master of the cluster
     * @param node the id of that master, or null
     * @param state the bean's state on that node: {@code STANDBY}, {@code STARTING}, {@code RUNNING}, {@code STOPPING},
     *     {@code FAILED} or {@code STUCK}. Otherwise {@code NO_MASTER}, {@code MISSING} if the node has no such bean, or
     *     {@code UNKNOWN} if the node has not responded
     * @param epoch the epoch of that master, or null
     * @param since the start of the state; for {@code UNKNOWN}, the start of the mastership
     * @param problems the last failure on each node where the bean has not run since, by node id
     */
    public record ComponentInfo(
            String name,
            @Nullable String group,
            @Nullable String node,
            String state,
            @Nullable Long epoch,
            Instant since,
            Map<String, String> problems) {}

    /**
     * A node that has left the cluster.
     *
     * @param at the time of the departure, by this node's clock
     */
    public record DepartureInfo(String id, String incarnation, Instant at, Departure how) {}

    /** How a node left the cluster. */
    public enum Departure {
        /** The node announced its shutdown. */
        IN_ORDER,
        /** The node left without announcement: the process was killed, disconnected or unresponsive for too long. */
        VANISHED,
        /** This node saw neither an announcement nor a sign of a failure. */
        UNKNOWN
    }

    /**
     * A member of the cluster.
     *
     * @param version the application's version, or null
     * @param uri the member's address
     * @param since the start time of the process, by the member's clock
     * @param role the member's role in the view of this node
     * @param leads the number of owned partitions by group; omitted if empty
     * @param state the state that the member has published
     * @param drained the operator command that drained the member, or null
     * @param safeToStop whether the member is drained, and has just reported that nothing remains
     * @param remaining what remains on a drained member; null if the member is not drained, or if this node has no current report from it
     * @param health the member's health according to this node's failure detection
     * @param masterEligible whether the member may become master
     * @param acceptsTasks whether the member executes tasks
     * @param client whether the member belongs to an application that only imports the tasks
     * @param links the directions in which the member uses links
     * @param linkUri the address of the member's link port, or null
     * @param weight the member's relative share of the work
     * @param zone the member's zone, or null
     * @param labels the member's labels
     * @param totals the member's statistics; null if the member has not responded recently
     * @param load the load from the last heartbeat; null without a link
     * @param inFlight the running and queued attempts from the last heartbeat, or null
     * @param oldestTask the longest-running task, or null
     * @param running up to twenty running tasks, oldest first, or null
     * @param tasksNotHere the member's tasks that this node lacks; null if the member does not publish its tasks
     */
    public record MemberInfo(
            String id,
            String incarnation,
            @Nullable String version,
            URI uri,
            Instant since,
            NodeRole role,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Integer> leads,
            String state,
            @Nullable DrainCommand drained,
            boolean safeToStop,
            @Nullable RemainingWork remaining,
            HealthInfo health,
            boolean masterEligible,
            boolean acceptsTasks,
            boolean client,
            NodeLinks links,
            @Nullable URI linkUri,
            int weight,
            @Nullable String zone,
            Set<String> labels,
            @Nullable CallTotals totals,
            @Nullable LoadInfo load,
            @Nullable Integer inFlight,
            @Nullable RunningTask oldestTask,
            @Nullable List<RunningTask> running,
            @Nullable List<String> tasksNotHere) {}

    /**
     * The health of a member according to this node.
     *
     * @param reason why the member is not up, or null
     * @param since the start of this status, by this node's clock
     */
    public record HealthInfo(HealthStatus status, @Nullable String reason, Instant since) {}

    /**
     * The health of a member in one word: a state of its circuit breaker, a mark, its speed or an overload. If several apply, the first constant
     * is shown. The package {@code health} defines the terms.
     */
    public enum HealthStatus {
        UNREACHABLE,
        SICK,
        PROBING,
        UNFIT,
        STARTING,
        FAILING,
        SLOW,
        OVERLOADED,
        UP;

        static HealthStatus of(BreakerStatus status) {
            return switch (status) {
                case UNREACHABLE -> UNREACHABLE;
                case SICK -> SICK;
                case PROBING -> PROBING;
                case UP -> UP;
            };
        }

        static HealthStatus of(VisibleMark.Kind mark) {
            return switch (mark) {
                case UNFIT -> UNFIT;
                case STARTING -> STARTING;
                case FAILING -> FAILING;
            };
        }
    }

    /**
     * The cluster-wide results of failure detection.
     *
     * @param panic whether so many nodes are sick or slow that none is excluded from calls
     * @param faultyNodes the ids of the sick nodes that are themselves the cause, which timeouts alone do not show, and of the nodes that stay slow
     * @param overloadedNodes the ids of the nodes whose overload keeps failing calls of this node
     * @param findings the nodes that are starting or unfit, or that keep failing a task
     */
    public record FailureDetectionInfo(
            boolean panic, List<String> faultyNodes, List<String> overloadedNodes, List<VisibleMark> findings) {}

    /**
     * The load of a node.
     *
     * @param system the machine's one-minute load average; null if unavailable
     * @param heapUsed the used heap in bytes
     * @param heapMax the maximum heap in bytes; null if unlimited
     */
    public record LoadInfo(
            @Nullable Double system,
            long heapUsed,
            @Nullable Long heapMax) {}

    /**
     * An event that this node has seen.
     *
     * @param at the time of the last occurrence
     * @param node the affected node, or null
     * @param text the description, as the rest of a sentence that starts with the node id
     * @param count the number of consecutive occurrences
     */
    public record EventInfo(
            Instant at, EventKind kind, @Nullable String node, String text, int count) {

        public boolean isSame(EventKind otherKind, @Nullable String otherNode, String otherText) {
            return kind == otherKind && Objects.equals(node, otherNode) && text.equals(otherText);
        }
    }

    /** The kinds of events. */
    public enum EventKind {
        JOINED,
        LEFT,
        /** A node started or stopped accepting tasks, because of a shutdown or an operator command. */
        STATE,
        MASTER,
        NO_MASTER,
        /** A node became unreachable or reachable again, or the status started or stopped blaming a node. */
        HEALTH,
        /** Work started or stopped avoiding a node, because of its marks or its circuit breaker. */
        ROUTING,
        /** A durable task was reassigned from a lost node. */
        TASK_MOVED,
        /** A node interrupted a running task, because its mastership ended, for example in a drain. */
        TASK_INTERRUPTED
    }

    /** How often the effects of one call of a task can happen. */
    public enum Promise {
        /** The transaction of the method commits once, together with the success of the task. Other effects may be repeated. */
        EXACTLY_ONCE,
        /** The same, provided that the future is already complete when the method returns it. */
        EXACTLY_ONCE_IF_COMPLETE,
        AT_LEAST_ONCE,
        AT_MOST_ONCE
    }

    /**
     * A task with its cluster-wide statistics. All durations are estimated from the values of the individual nodes.
     *
     * @param role which nodes may execute the task
     * @param stored whether the task is durable or has a schedule. Such executions do not count as calls
     * @param promise how often the effects of one call can happen, as declared on this node
     * @param nodes the ids of the members, in any role, that have the task or do not publish their tasks
     * @param missingOn the reason by id for each member, except clients, that lacks the task or has another signature
     * @param excludedOn the reason by id for each member that may not execute the task, whatever its health
     * @param method the class and name of the annotated method
     * @param maxAttempts the maximum number of attempts per call
     * @param timeout the timeout of one attempt; null if a durable or scheduled task has none
     * @param statistics the sum of all members, whose values the JSON contains directly
     * @param byNode the statistics of each member that has called or executed the task
     */
    public record TaskReport(
            String task,
            Role role,
            boolean stored,
            Promise promise,
            List<String> nodes,
            Map<String, String> missingOn,
            Map<String, String> excludedOn,
            String method,
            int maxAttempts,
            @Nullable Duration timeout,
            @JsonUnwrapped TaskOnNode statistics,
            Map<String, TaskOnNode> byNode) {}

    /**
     * The statistics of a {@link TaskReport} on one node since its start. Calls count on the calling node, executions
     * on the executing node.
     *
     * @param calls the finished calls
     * @param perSecond the recent rate of calls
     * @param failures the calls that ended with an exception
     * @param retries the attempts after the first attempt of each call
     * @param p50Millis the median duration of recent calls
     * @param p99Millis the 99th percentile of recent calls
     * @param executed the successful executions
     * @param failedExecutions the executions that threw an exception or timed out
     * @param usualMillis the median duration of recent successful executions; null before the first
     */
    public record TaskOnNode(
            long calls,
            double perSecond,
            long failures,
            long retries,
            @Nullable Double p50Millis,
            @Nullable Double p99Millis,
            long executed,
            long failedExecutions,
            @Nullable Double usualMillis) {}

    /**
     * The sum of the statistics of all tasks; see {@link TaskReport}.
     *
     * @param queued the attempts that are waiting for a thread
     */
    public record CallTotals(
            long calls,
            double perSecond,
            long failures,
            long retries,
            long executed,
            long failedExecutions,
            int queued) {}

    /**
     * The calls of one task that are waiting for an eligible node, or for a free slot.
     *
     * @param node the calling node
     * @param calls the number of waiting calls
     * @param longestMillis how long the oldest call has waited
     * @param reason why the oldest call is waiting
     */
    public record BlockedCallsInfo(String task, String node, int calls, long longestMillis, String reason) {}

    /**
     * A change of the cluster's master.
     *
     * @param epoch the new epoch
     * @param node the id of the new master
     * @param since the time of the promotion, by the new master's clock
     * @param cause the reason for the change
     * @param gapMillis the time from the former master's last heartbeat to the promotion; null without a former master
     */
    public record MasterChangeInfo(
            long epoch,
            String node,
            String incarnation,
            Instant since,
            String cause,
            @Nullable Long gapMillis) {}
}
