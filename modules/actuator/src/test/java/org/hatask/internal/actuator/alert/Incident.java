package org.hatask.internal.actuator.alert;

import static org.hatask.internal.actuator.alert.SimulatedCluster.MINUTE;
import static org.hatask.internal.dispatch.SimulatedClock.MILLI;
import static org.hatask.internal.dispatch.SimulatedClock.SECOND;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.internal.actuator.alert.Operator.Message;
import org.hatask.internal.actuator.alert.Operator.Start;
import org.hatask.internal.actuator.alert.SimulatedCluster.Run;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.jspecify.annotations.Nullable;

/**
 * One row of {@link IncidentsTest}: a fault, and its targets. A task gets one short call a second. Its fault begins after two healthy
 * minutes. A healthy bystander gets one call a second during the fault.
 */
final class Incident {

    static final long BEGIN = 2 * MINUTE;
    static final String HEADER = "%-50s %6s %6s %6s %6s %6s %8s %6s %5s  %-12s %s"
            .formatted(
                    "incident",
                    "named",
                    "marked",
                    "moved",
                    "master",
                    "outage",
                    "messages",
                    "writes",
                    "lost",
                    "wrong blame",
                    "missed");

    /** The message of the partner's exception, which must stay out of the status. */
    private static final String SECRET = "402 for alice@example.com";

    private static final long NEVER = Long.MAX_VALUE;
    private static final TaskDefinition BYSTANDER = Tasks.of(Bystander.class, "bystander");

    static class Bystander {
        @HaTask
        public void bystander() {}
    }

    static final class PartnerException extends RuntimeException {
        private static final long serialVersionUID = 1;

        PartnerException() {
            super(SECRET);
        }
    }

    static final Run THROWS = Run.throwing(new PartnerException());

    /** What an attempt does while the fault lasts. */
    interface Effect {
        Run apply(Play play, Run usual);
    }

    private record Step(long at, BiConsumer<SimulatedCluster, TaskDefinition> action) {}

    private record Target(String name, Predicate<Play> isMet) {}

    private final String name;
    private final TaskDefinition task;
    private final long end;
    private final Effect effect;
    private final List<Step> steps = new ArrayList<>();
    private final List<Target> targets = new ArrayList<>();
    private final Map<TaskDefinition, Long> periods = new LinkedHashMap<>();
    private int nodes = 4;
    private int callsPerSecond = 1;
    private long watchedAfterEnd = MINUTE;
    private boolean standalone;
    private @Nullable String badNode;
    private Duration skewOfFirstNode = Duration.ZERO;
    private long callsUntil = NEVER;

    Incident(String name, TaskDefinition task, long duration, Effect effect) {
        this.name = name;
        this.task = task;
        this.end = BEGIN + duration;
        this.effect = effect;
    }

    // --- the setup

    Incident nodes(int count) {
        nodes = count;
        return this;
    }

    Incident callsPerSecond(int count) {
        callsPerSecond = count;
        return this;
    }

    /** Calls the task with this period. The fault affects that task too. */
    Incident calling(TaskDefinition called, long period) {
        periods.put(called, period);
        return this;
    }

    Incident watchedAfterEnd(long time) {
        watchedAfterEnd = time;
        return this;
    }

    Incident standalone() {
        standalone = true;
        return nodes(1);
    }

    /** Limits the fault to one node. The node n1 is the oldest member and the first master. */
    Incident onlyOn(String node) {
        badNode = node;
        return this;
    }

    Incident skewOfFirstNode(Duration skew) {
        skewOfFirstNode = skew;
        return this;
    }

    Incident callsEndAfter(long time) {
        callsUntil = BEGIN + time;
        return this;
    }

    /** @param time counts from the beginning of the fault */
    Incident at(long time, BiConsumer<SimulatedCluster, TaskDefinition> action) {
        steps.add(new Step(BEGIN + time, action));
        return this;
    }

    // --- the targets

    Incident expect(String target, Predicate<Play> isMet) {
        targets.add(new Target(target, isMet));
        return this;
    }

    Incident within(int seconds, String what, ToLongFunction<Play> time) {
        return expect(what + " within " + seconds + " s", play -> time.applyAsLong(play) <= seconds * SECOND);
    }

    Incident namedWithin(int seconds) {
        return within(seconds, "named", Play::named).blamesNoOther();
    }

    Incident blamesNoOther() {
        return expect("no wrong blame", play -> play.wrongBlame().isEmpty());
    }

    Incident showsTypeOfException() {
        return expect("type without message", play -> {
            Set<String> texts = play.operator.textsOfNamedTasks;
            return texts.stream().anyMatch(text -> text.contains(PartnerException.class.getSimpleName()))
                    && Stream.concat(texts.stream(), Stream.of(play.operator.chat()))
                            .noneMatch(text -> text.contains(SECRET));
        });
    }

    Incident staysNamed() {
        return expect("stays named", play -> play.operator.vanished.getOrDefault(culprit(), NEVER) >= end);
    }

    Incident oneMessageAndItsEnd() {
        watchedAfterEnd = 8 * MINUTE;
        return expect("one message and its end", play -> {
            List<Message> messages = play.messagesBesides(Runbook.TASKS_FAILED, Runbook.NODE_GONE);
            return messages.size() == 2
                    && messages.get(0).alerts().stream()
                            .anyMatch(alert -> alert.finding().runbook() == Runbook.TASK_FAILING)
                    && messages.get(1).alerts().stream().anyMatch(Alert::ended)
                    && messages.get(1).at() >= end;
        });
    }

    Incident atMostMessages(int count) {
        return expect("at most " + count + " messages", play -> play.operator.messages.size() <= count);
    }

    /** Expects that the chat gets each failing task within six minutes after the status, and later its end. */
    Incident postsEachFailingTask() {
        return expect(
                "each task and its end are posted",
                play -> periods.keySet().stream()
                        .map(TaskDefinition::name)
                        .allMatch(failing -> play.operator.namedAnywhere.containsKey(failing)
                                && play.posted(Runbook.TASK_FAILING, failing, false)
                                        <= play.operator.namedAnywhere.get(failing) - BEGIN + 6 * MINUTE
                                && play.posted(Runbook.TASK_FAILING, failing, true) != NEVER));
    }

    Incident sparesOtherCalls() {
        return expect(
                        "other calls stay",
                        play -> play.lostCalls() == 0 && play.operator.unfit.containsAll(play.starvedNodes()))
                .expect("at most one unfit", play -> play.operator.unfit.size() <= 1);
    }

    Incident isSilent() {
        return expect("silent", play -> play.operator.alarms.isEmpty() && play.operator.messages.isEmpty());
    }

    private String culprit() {
        return badNode == null ? task.name() : badNode;
    }

    @Override
    public String toString() {
        return name;
    }

    /** The incident with one seed. Its times count from the beginning of the fault. */
    final class Play {

        final SimulatedCluster cluster;
        final Operator operator;

        Play(long seed) {
            Set<TaskDefinition> faulty =
                    Stream.concat(Stream.of(task), periods.keySet().stream()).collect(Collectors.toSet());
            List<TaskDefinition> all = Stream.concat(Stream.of(task, BYSTANDER), periods.keySet().stream())
                    .distinct()
                    .toList();
            cluster = new SimulatedCluster(all, standalone, seed);
            operator = cluster.operator;
            for (int i = 0; i < nodes; i++) {
                cluster.start(i == 0 ? skewOfFirstNode : Duration.ZERO);
                cluster.runFor(cluster.random.nextLong(SECOND, 4 * SECOND));
            }
            cluster.fault = (member, attempt, usual) ->
                    isFaulty() && faulty.contains(attempt.task()) && (badNode == null || badNode.equals(member.id))
                            ? effect.apply(this, usual)
                            : usual;
            steps.forEach(step ->
                    cluster.after(step.at() - cluster.now(), () -> step.action().accept(cluster, task)));
            cluster.every(SECOND, () -> {
                for (int i = 0; i < callsPerSecond && cluster.now() < callsUntil && !periods.containsKey(task); i++) {
                    callSoon(task);
                }
                if (isFaulty()) {
                    callSoon(BYSTANDER);
                }
            });
            periods.forEach((called, period) -> cluster.every(period, () -> callSoon(called)));
            cluster.runFor(end + watchedAfterEnd - cluster.now());
        }

        private void callSoon(TaskDefinition called) {
            Run run = Run.taking(cluster.random.nextLong(50 * MILLI, 300 * MILLI));
            cluster.after(cluster.random.nextLong(SECOND), () -> cluster.call(called, run));
        }

        private boolean isFaulty() {
            return cluster.now() >= BEGIN && cluster.now() < end;
        }

        long elapsed() {
            return cluster.now() - BEGIN;
        }

        long remaining() {
            return end - cluster.now();
        }

        long named() {
            return timeOf(operator.namedEverywhere);
        }

        long namedAnywhere() {
            return timeOf(operator.namedAnywhere);
        }

        /** Returns when the chat first got the start or the end of a concern about the task. */
        long posted(Runbook runbook, String about, boolean ended) {
            return first(operator.messages.stream()
                    .filter(message -> message.findings(runbook, ended).anyMatch(found -> about.equals(found.task())))
                    .map(Message::at));
        }

        long marked() {
            return timeOf(operator.marked);
        }

        private long timeOf(Map<String, Long> times) {
            return first(Stream.ofNullable(times.get(culprit())));
        }

        long masterMoved() {
            return first(operator.elections.stream());
        }

        long outage() {
            return first(operator.outages.stream());
        }

        /** Returns from when the bad node gets at most a tenth of the calls in half a minute, while the other nodes work. */
        long workMoved() {
            for (long from = BEGIN; badNode != null && from + 30 * SECOND <= end; from += SECOND) {
                List<Start> starts = starts(task, from, from + 30 * SECOND);
                if (starts.size() >= 20
                        && starts.stream()
                                        .filter(start -> start.node().equals(badNode))
                                        .count()
                                <= starts.size() / 10) {
                    return from - BEGIN;
                }
            }
            return NEVER;
        }

        /** Returns the nodes that have got no call of the bystander for 25 seconds. */
        Set<String> starvedNodes() {
            Set<String> starved = new TreeSet<>();
            for (long from = BEGIN; from + 25 * SECOND <= end; from += 5 * SECOND) {
                List<Start> starts = starts(BYSTANDER, from, from + 25 * SECOND);
                cluster.members.stream()
                        .filter(member ->
                                starts.stream().noneMatch(start -> start.node().equals(member.id)))
                        .forEach(member -> starved.add(member.id));
            }
            return starved;
        }

        private List<Start> starts(TaskDefinition started, long from, long to) {
            return operator.starts.stream()
                    .filter(start -> start.at() >= from
                            && start.at() < to
                            && start.task().equals(started.name()))
                    .toList();
        }

        int lostCalls() {
            return operator.failedCalls.getOrDefault(BYSTANDER.name(), 0);
        }

        Set<String> wrongBlame() {
            Set<String> named = new TreeSet<>(operator.namedAnywhere.keySet());
            named.remove(culprit());
            periods.keySet().forEach(called -> named.remove(called.name()));
            return named;
        }

        List<Message> messagesBesides(Runbook... runbooks) {
            return operator.messages.stream()
                    .filter(message -> Stream.of(runbooks).noneMatch(message::isOnlyAbout))
                    .toList();
        }

        List<String> missedTargets() {
            return targets.stream()
                    .filter(target -> !target.isMet().test(this))
                    .map(Target::name)
                    .toList();
        }

        String row() {
            return "%-50s %6s %6s %6s %6s %6s %8d %6d %5d  %-12s %s"
                    .formatted(
                            name,
                            format(named()),
                            format(marked()),
                            format(workMoved()),
                            format(masterMoved()),
                            format(outage()),
                            operator.messages.size(),
                            cluster.writes,
                            lostCalls(),
                            String.join(",", wrongBlame()),
                            String.join("; ", missedTargets()));
        }
    }

    private static long first(Stream<Long> times) {
        return times.filter(time -> time >= BEGIN)
                .findFirst()
                .map(time -> time - BEGIN)
                .orElse(NEVER);
    }

    private static String format(long time) {
        return time == NEVER ? "-" : time / SECOND + " s";
    }
}
