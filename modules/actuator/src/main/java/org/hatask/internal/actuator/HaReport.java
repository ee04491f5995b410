package org.hatask.internal.actuator;

import com.fasterxml.jackson.annotation.JsonInclude;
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
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.standby.StandbyStatus;
import org.jspecify.annotations.Nullable;

/**
 * What {@code /actuator/ha} shows. Names of components are the names in its JSON.
 *
 * @param now when this was, by this node's clock
 * @param status how the cluster is: which tasks can run, and what an operator should look at
 * @param cluster name of the cluster
 * @param topology how roles are given
 * @param architecture what that means: who executes, and what happens when the master fails
 * @param node this node
 * @param master the master as this node knows it, or null
 * @param masterless since when there is no master as far as this node knows, or null while there is one. Without coordination,
 *     {@code master} is the last one known, and this is set when that says that its lease is over
 * @param members all members
 * @param groups masters beside the cluster's; left out where there are none
 * @param departed who left within the last hour and has not come back, as far as this node has seen it since its start
 * @param totals of all members that have answered lately
 * @param tasks this node's tasks, with their calls on these members
 * @param blocked calls that wait for a node now, on any of them
 * @param failureDetection the judgement as a whole
 * @param coordination the connection to ZooKeeper
 * @param history the last changes of master, oldest first
 * @param appointed whom an operator has appointed or demoted, or null
 * @param actions the last commands of operators, oldest first
 * @param events the last of what this node has seen since its start, oldest first
 * @param standby how far the beans of the primary are started here, or null where nobody stands by cold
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
        List<DepartedNode> departed,
        CallTotals totals,
        List<TaskReport> tasks,
        List<BlockedCallsInfo> blocked,
        FailureDetectionInfo failureDetection,
        CoordinationInfo coordination,
        List<MasterChangeInfo> history,
        @Nullable AppointmentInfo appointed,
        List<OperatorAction> actions,
        List<EventInfo> events,
        @Nullable StandbyStatus standby) {

    /**
     * @param level in a word
     * @param since since when, as far as that is known; null while it is OK
     * @param summary which tasks can run now and which cannot, in words
     * @param canRun the same by kind, without the kinds that this application does not have
     * @param concerns what to look at, the gravest first
     */
    public record ClusterStatus(
            StatusLevel level,
            @Nullable Instant since,
            String summary,
            Map<TaskCategory, Boolean> canRun,
            List<Concern> concerns) {

        public ClusterStatus {
            canRun = Collections.unmodifiableMap(new EnumMap<>(canRun));
            concerns = List.copyOf(concerns);
        }
    }

    /** How the cluster is. */
    public enum StatusLevel {
        OK,
        /** All tasks can run, and there is something to look at. */
        DEGRADED,
        /** Some tasks cannot run. */
        OUTAGE
    }

    /** Kinds of tasks that may be able to run, or not, each for itself. */
    public enum TaskCategory {
        /** Of the cluster's master. */
        MASTER,
        /** Of the masters of groups: whether all of them can run. */
        GROUP,
        WORKER,
        ANY,
        DURABLE
    }

    /** How bad something is. */
    public enum Severity {
        /** Nothing is amiss: somebody wanted it so. */
        INFO,
        WARNING,
        /** It keeps tasks from running. */
        CRITICAL
    }

    /**
     * @param node whom it is about, or null
     * @param text what it is; to be read after the node's name where there is one
     * @param since since when, or null
     * @param advice what to do, or null where there is nothing to do
     * @param runbook the section of docs/operations.md that says more, such as {@code no-master}
     */
    public record Concern(
            Severity severity,
            @Nullable String node,
            String text,
            @Nullable Instant since,
            @Nullable String advice,
            String runbook) {}

    /**
     * @param topology {@code ha.topology}
     * @param standby {@code ha.standby}, or null where nobody stands by
     * @param election who becomes master
     * @param executes who executes which tasks
     * @param whenTheMasterFails what happens then
     */
    public record Architecture(
            String topology, @Nullable String standby, String election, String executes, String whenTheMasterFails) {}

    /**
     * @param node the appointed node, or null when somebody shall not be master and that is all
     * @param demoted the node that shall not be master while another can be, or null
     * @param since when that was said
     * @param by who said so
     */
    public record AppointmentInfo(
            @Nullable String node, @Nullable String demoted, Instant since, String by) {}

    /**
     * @param id its name
     * @param incarnation its incarnation
     * @param role {@code MASTER} exactly while its own lease holds
     * @param state {@code UP}, {@code DRAINING}, or {@code JOINING} while it is no member
     * @param uri where it answers
     * @param since start of its process
     * @param inFlight attempts that run or wait on it
     */
    public record OwnNode(
            String id, String incarnation, Role role, String state, URI uri, Instant since, int inFlight) {}

    /**
     * @param id its name
     * @param incarnation its incarnation
     * @param epoch its epoch
     * @param since when it became master, by its own clock
     * @param cause why
     */
    public record MasterInfo(String id, String incarnation, long epoch, Instant since, String cause) {}

    /**
     * @param since when this node saw the last master go, or lost ZooKeeper, by its own clock; or when it started, if it has
     *     seen none
     * @param former who that was, or null
     * @param epoch its epoch, or null
     */
    public record Masterless(
            Instant since,
            @Nullable String former,
            @Nullable Long epoch) {}

    /**
     * Tasks that have masters of their own.
     *
     * @param partitions how many masters it may have: one for each partition of its keys, or one where it has none
     * @param masters who leads how many of them, by id
     * @param masterless those that nobody leads, or null
     * @param drained ids of the nodes that are not to lead it, by an operator's order; left out when there are none
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record GroupInfo(
            String name,
            int partitions,
            List<GroupMaster> masters,
            @Nullable MasterlessPartitions masterless,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Set<String> drained) {}

    /**
     * @param id the node
     * @param partitions how many it leads
     * @param handingOver how many of these it is handing over, by the id of the next master; left out when there are none
     * @param epoch of the last one that it got
     * @param since when that was, by the clock of the node that decided it
     * @param cause why
     */
    public record GroupMaster(
            String id,
            int partitions,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Integer> handingOver,
            long epoch,
            Instant since,
            String cause) {}

    /**
     * @param partitions how many
     * @param since when the first of them lost its master, as far as this node knows since its start
     */
    public record MasterlessPartitions(int partitions, Instant since) {}

    /**
     * @param number its number
     * @param master id of the node that leads it, or null
     * @param next to whom that is handing it over, or null
     * @param order by which an operator has put it there or wants it next, or null
     * @param epoch of its master, or in which it lost it; 0 when it never had one
     * @param since when that was
     * @param cause why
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
     * @param id its name
     * @param incarnation its incarnation
     * @param at when it was gone, by this node's clock
     * @param how how it went
     */
    public record DepartedNode(String id, String incarnation, Instant at, Departure how) {}

    /** How a node goes. */
    public enum Departure {
        /** It said that it would stop. */
        IN_ORDER,
        /** It could not be reached any more: it was killed, cut off or silent for too long. */
        VANISHED,
        /** This node had no link to it and has not seen it. */
        UNKNOWN
    }

    /**
     * @param id its name
     * @param incarnation its incarnation
     * @param version of its application, or null where it has none
     * @param uri where it answers
     * @param since start of its process, by its own clock
     * @param role its role as this node knows it
     * @param leads of how many partitions it is master, by group; left out where it is of none
     * @param state what it says of itself
     * @param drained who has drained it, or null
     * @param health what this node thinks of it
     * @param masterEligible whether it may become master
     * @param acceptsTasks whether it executes tasks
     * @param weight its share of the work
     * @param zone where it stands
     * @param totals what it has counted, or null when it has not answered lately
     * @param load of its machine and process by its last word over a link, or null without a link
     * @param inFlight attempts that run or wait there by that word, or null
     * @param oldestTask the longest running task there, or null
     * @param running the twenty longest running there, the oldest first, or null
     * @param tasksNotHere names of its tasks that this node lacks; null when it does not say which tasks it has
     */
    public record MemberInfo(
            String id,
            String incarnation,
            @Nullable String version,
            URI uri,
            Instant since,
            Role role,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Integer> leads,
            String state,
            @Nullable DrainInfo drained,
            HealthInfo health,
            boolean masterEligible,
            boolean acceptsTasks,
            int weight,
            @Nullable String zone,
            @Nullable CallTotals totals,
            @Nullable LoadInfo load,
            @Nullable Integer inFlight,
            @Nullable RunningTaskInfo oldestTask,
            @Nullable List<RunningTaskInfo> running,
            @Nullable List<String> tasksNotHere) {}

    /**
     * @param status {@code UP}, {@code UNREACHABLE}, {@code SICK}, {@code SUSPECT}, {@code PROBING} or {@code RAMPING}
     * @param reason why it is not up, or null
     * @param since when that came about, by this node's clock
     */
    public record HealthInfo(String status, @Nullable String reason, Instant since) {}

    /**
     * @param panic whether so many nodes look sick that none is left out
     * @param sickTasks tasks that were overdue on several nodes, so that they are to blame and not the nodes
     */
    public record FailureDetectionInfo(boolean panic, List<SickTaskInfo> sickTasks) {}

    /**
     * @param task name of the task
     * @param nodes where it was overdue
     * @param since when that was found out
     */
    public record SickTaskInfo(String task, List<String> nodes, Instant since) {}

    /**
     * @param at when, by the clock of the node that wrote it
     * @param by who said so
     * @param why his reason, or null
     */
    public record DrainInfo(Instant at, String by, @Nullable String why) {}

    /**
     * @param system load average of the machine's last minute, or null where it has none
     * @param heapUsed bytes
     * @param heapMax bytes, or null where there is no limit
     */
    public record LoadInfo(
            @Nullable Double system,
            long heapUsed,
            @Nullable Long heapMax) {}

    /**
     * @param task name of the task
     * @param taskId id of the execution
     * @param runningMillis since it was taken on
     */
    public record RunningTaskInfo(String task, String taskId, long runningMillis) {}

    /**
     * @param at when this node saw it, the last time
     * @param kind what kind of thing
     * @param node whom it is about, or null
     * @param text what happened, to be read after the node's name
     * @param count how often in a row
     */
    public record EventInfo(
            Instant at, EventKind kind, @Nullable String node, String text, int count) {

        boolean isSame(EventKind otherKind, @Nullable String otherNode, String otherText) {
            return kind == otherKind && Objects.equals(node, otherNode) && text.equals(otherText);
        }
    }

    /** What can happen. */
    public enum EventKind {
        JOINED,
        LEFT,
        /** It takes tasks, or not any more, by its own or an operator's word. */
        STATE,
        MASTER,
        NO_MASTER,
        /** This node thinks otherwise of it. */
        HEALTH,
        /** A durable task was taken from it. */
        TASK_MOVED
    }

    /**
     * @param name its name
     * @param role which nodes may execute it
     * @param nodes ids of the members that have it, or do not say which tasks they have, whatever their roles
     * @param missingOn ids of the members that cannot execute it, and why: {@code has no such task} or
     *     {@code has another signature}
     * @param method the method behind it
     * @param maxAttempts how often it may be started
     * @param timeout of one attempt; null if a durable or scheduled task has none
     * @param calls finished calls, made on any member
     * @param perSecond of these, in the last seconds
     * @param failures those that ended in an exception
     * @param retries attempts beyond the first of a call
     * @param p50Millis median duration of the last calls; this and the other times are estimated from those of the nodes
     * @param p99Millis 99th percentile of the last calls
     * @param executed successful runs
     * @param usualMillis median of the last of these, or null before the first
     * @param byNode the same of each member on which it was called or executed
     */
    public record TaskReport(
            String name,
            Role role,
            List<String> nodes,
            Map<String, String> missingOn,
            String method,
            int maxAttempts,
            @Nullable Duration timeout,
            long calls,
            double perSecond,
            long failures,
            long retries,
            @Nullable Double p50Millis,
            @Nullable Double p99Millis,
            long executed,
            @Nullable Double usualMillis,
            Map<String, TaskOnNode> byNode) {}

    /** The figures of a {@link TaskReport} on one node since its start: calls count where they are made, runs where they are executed. */
    public record TaskOnNode(
            long calls,
            double perSecond,
            long failures,
            long retries,
            @Nullable Double p50Millis,
            @Nullable Double p99Millis,
            long executed,
            @Nullable Double usualMillis) {}

    /**
     * The figures of all tasks together, as those of a {@link TaskReport}.
     *
     * @param queued attempts that wait for a thread now
     */
    public record CallTotals(long calls, double perSecond, long failures, long retries, long executed, int queued) {}

    /**
     * Calls of a task that no node takes now.
     *
     * @param node where they wait
     * @param calls how many
     * @param longestMillis for how long the first of them has
     * @param reason why that one does
     */
    public record BlockedCallsInfo(String task, String node, int calls, long longestMillis, String reason) {}

    /**
     * @param state of the connection
     * @param since when that came about
     * @param connectString where ZooKeeper is
     * @param sessionTimeout as negotiated
     * @param problem what an operator should know, or null
     */
    public record CoordinationInfo(
            String state,
            Instant since,
            String connectString,
            Duration sessionTimeout,
            @Nullable String problem) {}

    /**
     * @param epoch of the new master
     * @param node the new master
     * @param incarnation its incarnation
     * @param since when, by its own clock
     * @param cause why
     * @param gapMillis from the former master's last sign of life to the new one, or null where there was none
     */
    public record MasterChangeInfo(
            long epoch,
            String node,
            String incarnation,
            Instant since,
            String cause,
            @Nullable Long gapMillis) {}
}
