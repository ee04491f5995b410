package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Answer;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Claims;
import org.hatask.campaign.programs.history.Event;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Recording;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Fault;
import org.hatask.campaign.programs.scenario.Instruction;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Situation;

/** Counts how often a run has met each situation. A moment counts only if no excuse keeps the checker from judging it. */
public record Situations(History history) {

    private static final int TASKS_OF_A_BURST = 20;
    private static final int SAMPLES_OF_A_FAILURE = 3;

    /** Only a few of the claims that take a key from another node coincide with a claim of that node. */
    private static final int MOVES_OF_CONTENDED_KEYS = 40;

    /** The time after a timeout in which the next attempt becomes due. */
    private static final long NEXT_ATTEMPT_IS_DUE = SECONDS.toNanos(5);

    /** A session lasts six seconds, of which two may have passed at the crash. */
    private static final long SHORTEST_SESSION = SECONDS.toNanos(4);

    /** Returns a violation for each of these situations that the run has never met. */
    public List<Violation> missed(Set<Situation> aims) {
        return aims.stream()
                .sorted()
                .filter(situation -> count(situation) == 0)
                .map(situation -> new Violation(
                        "Sometimes " + situation.description() + ".",
                        "No aimed round has met this situation.",
                        Optional.empty(),
                        history.end()))
                .toList();
    }

    public long count(Situation situation) {
        Stream<?> moments = switch (situation) {
            case BURST -> history.recording().pauses().stream().filter(this::releasedABurstToTwoNodes);
            case BAD_NODE -> faults(Fault.Kind.BREAK_NODE).filter(this::metEnoughWork);
            case RATE -> new Rates(history).heldBack();
            case SEVERAL_LIMITS -> limitsOfEachClaim().filter(limits -> limits.size() > 1);
            case CONTENDED_ORDER -> contendedLimits().filter(Declaration.Limit::ordered);
            case CONTENDED_LIMIT -> contendedLimits().filter(Declaration.Limit::perKey);
            case PRIORITY -> new DuePromises(history, List.of()).overtakings();
            case RUN_NOW -> new DuePromises(history, List.of()).shortenedWaits();
            case REPLACED_CHECKPOINT -> superseded(Situations::wasReplacedAfterACheckpoint);
            case EXPIRY -> new SubmissionPromises(history, List.of()).endsAfterExpiry();
            case CANCELLED_COMMIT -> history.answers(Operation.Cancel.class).filter(this::metACommit);
            case BULK -> new BulkPromises(history, List.of()).joinedCommits();
            case FAILED_BULK -> new BulkPromises(history, List.of()).failedByOneItem();
            case CANCELLED_BULK -> new BulkPromises(history, List.of()).cancelledMembers();
            case CRASHED_BULK -> new BulkPromises(history, List.of()).lostTo(Fault.Kind.KILL_NODE);
            case FROZEN_BULK -> new BulkPromises(history, List.of()).lostTo(Fault.Kind.FREEZE_NODE);
            case FAILED_PARENT -> history.attempts().stream().filter(this::leftAFailedParent);
            case HANGING_TASK -> history.attempts().stream().filter(this::heldHalfOfTheSlots);
            case SLOT_AFTER_HANG ->
                history.attempts().stream().filter(this::heldHalfOfTheSlots).filter(this::allSlotsWereUsedAfter);
            case SUPERSEDED_HERE ->
                superseded((old, next) -> old.process() == next.process() && triedToWrite(old, next));
            case CRASH -> superseded(this::movedAtACrash);
            case CRASH_WITHOUT_RERUN ->
                history.attempts().stream().filter(new FailurePromises(history, List.of())::mustFailWithItsNode);
            case SHUTDOWN -> history.attempts().stream().filter(Situations::ranStepsIntoAShutdown);
            case SUPERSEDED_ELSEWHERE ->
                superseded((old, next) -> old.process() != next.process() && triedToWrite(old, next));
            case CUT_OFF_LIMIT -> superseded(this::movedItsLimitAtACut);
            case CUT_OFF_STEP -> superseded(this::cameToAStepInACut);
            case BACKLOG -> new PlacePromises(history, List.of()).aheadOfABacklog();
        };
        return moments.count();
    }

    private boolean releasedABurstToTwoNodes(Recording.Pause pause) {
        List<String> nodes = history.submissionsIn(pause)
                .flatMap(submission -> history.attemptsOf(submission.program()).stream())
                .filter(attempt -> attempt.number() == 1)
                .map(Attempt::node)
                .toList();
        return nodes.size() >= TASKS_OF_A_BURST && nodes.stream().distinct().count() > 1;
    }

    private boolean metEnoughWork(Recording.InjectedFault fault) {
        BadNodePromises promises = new BadNodePromises(history, List.of());
        return history.attempts().stream()
                        .filter(attempt -> attempt.number() == 1 && fault.time().contains(attempt.startedAt()))
                        .filter(promises::anotherNodeHadRoom)
                        .count()
                > BadNodePromises.FAILURES_UNTIL_LEFT_OUT;
    }

    /** The tasks of one claim have the same node and the same stored time. Looks only at first attempts. */
    private Stream<Set<Declaration.Limit>> limitsOfEachClaim() {
        record Claim(String node, long millis) {}
        Map<Claim, Set<Declaration.Limit>> limits = new HashMap<>();
        for (Claims claims : history.recording().claims()) {
            Optional<Attempt> first = history.attempt(claims.taskId(), 1);
            if (first.isPresent() && !claims.millis().isEmpty()) {
                Claim claim = new Claim(first.get().node(), claims.millis().get(0));
                Set<Declaration.Limit> ofClaim = limits.computeIfAbsent(claim, absent -> new HashSet<>());
                history.declaration(first.get()).limit().ifPresent(ofClaim::add);
            }
        }
        return limits.values().stream();
    }

    /** Returns the limits under which the next task of a scope has often started on another node. */
    private Stream<Declaration.Limit> contendedLimits() {
        Map<String, String> lastNodes = new HashMap<>();
        Map<Declaration.Limit, Integer> moves = new HashMap<>();
        for (Attempt attempt : history.attempts()) {
            Declaration declaration = history.declaration(attempt);
            if (declaration.holdsALimit() && attempt.heldItsLimit()) {
                String lastNode = lastNodes.put(history.scope(history.program(attempt)), attempt.node());
                if (lastNode != null && !lastNode.equals(attempt.node())) {
                    moves.merge(declaration.limit().orElseThrow(), 1, Integer::sum);
                }
            }
        }
        return moves.keySet().stream().filter(limit -> moves.get(limit) >= MOVES_OF_CONTENDED_KEYS);
    }

    private static boolean wasReplacedAfterACheckpoint(Attempt old, Attempt next) {
        return old.events(Kind.CHECKPOINT_STORED).findAny().isPresent()
                && !old.program().equals(next.program());
    }

    /** A node that has already stopped the attempt rolls it back without asking the store. */
    private boolean metACommit(Answer cancellation) {
        return cancellation.wasAccepted()
                && history.attemptsOfTask(cancellation.reply().taskId()).stream()
                        .filter(attempt -> history.declaration(attempt).isTransactional())
                        .anyMatch(attempt -> attempt.endedWith(Kind.RETURNED)
                                && !attempt.last().stopped()
                                && attempt.endedAt()
                                        > cancellation.reply().effect().to());
    }

    private boolean leftAFailedParent(Attempt attempt) {
        return history.declaration(attempt).isParent()
                && history.program(attempt).instructions().stream()
                        .limit(attempt.last().position())
                        .anyMatch(Instruction.Submit.class::isInstance)
                && history.listings(attempt.taskId(), new Interval(attempt.startedAt(), Long.MAX_VALUE))
                                .filter(task -> task.state() == TaskState.FAILED && task.attempts() == attempt.number())
                                .count()
                        >= SAMPLES_OF_A_FAILURE;
    }

    private boolean heldHalfOfTheSlots(Attempt attempt) {
        Declaration declaration = history.declaration(attempt);
        return declaration.slots() <= 2
                && declaration.maxAttempts() > 1
                && attempt.events().stream()
                        .filter(Event::timedOut)
                        .anyMatch(event -> attempt.endedAt() - event.time() > NEXT_ATTEMPT_IS_DUE);
    }

    /** A leaked slot breaks no promise at first, because a node with a hanging task is excused. It prevents this situation instead. */
    private boolean allSlotsWereUsedAfter(Attempt hanging) {
        Declaration declaration = history.declaration(hanging);
        List<Attempt> later = history.attempts().stream()
                .filter(attempt -> attempt.process() == hanging.process()
                        && attempt.startedAt() > hanging.endedAt()
                        && history.declaration(attempt).equals(declaration))
                .toList();
        return later.stream()
                .map(attempt -> new Nodes(history)
                        .runningAt(attempt.startedAt())
                        .filter(later::contains)
                        .count())
                .anyMatch(running -> running >= declaration.slots());
    }

    /**
     * Only a checkpoint reaches the store even if the attempt was stopped. The next attempt must still be running, because the store rejects
     * each write of a task that has ended.
     */
    private boolean triedToWrite(Attempt old, Attempt next) {
        return threwIn(Instruction.Checkpoint.class, old)
                && new Interval(next.startedAt(), next.endedAt()).contains(old.endedAt());
    }

    /** A stopped attempt runs no step anyway. A disconnected node cannot stop it, so that only the check of the claim prevents the step. */
    private boolean cameToAStepInACut(Attempt old, Attempt next) {
        return threwIn(Instruction.Step.class, old)
                && old.heldItsLimit()
                && old.events().stream()
                        .filter(event -> event.position() == old.last().position() - 1)
                        .anyMatch(event -> event.time() > next.startedAt() && !event.stopped());
    }

    private boolean threwIn(Class<? extends Instruction> kind, Attempt attempt) {
        return attempt.endedWith(Kind.THREW)
                && history.program(attempt).instructions().stream()
                        .skip(attempt.last().position())
                        .limit(1)
                        .anyMatch(kind::isInstance);
    }

    private boolean movedAtACrash(Attempt old, Attempt next) {
        Interval beforeTheMove = new Interval(next.startedAt() - SHORTEST_SESSION, next.startedAt());
        return old.end().isEmpty()
                && faults(Fault.Kind.KILL_NODE)
                        .anyMatch(kill -> kill.fault().node().equals(old.node())
                                && beforeTheMove.contains(kill.time().from()));
    }

    private static boolean ranStepsIntoAShutdown(Attempt attempt) {
        return attempt.events(Kind.STEP_STARTED).findAny().isPresent()
                && attempt.process().wasStopping(attempt.endedAt());
    }

    private boolean movedItsLimitAtACut(Attempt old, Attempt next) {
        return history.declaration(old).holdsALimit()
                && old.heldItsLimit()
                && !old.heldItsClaim()
                && old.process() != next.process();
    }

    /** Returns the attempts that fulfil the condition with the next attempt of their task. */
    private Stream<Attempt> superseded(BiPredicate<Attempt, Attempt> condition) {
        return history.attempts().stream()
                .filter(old -> history.successor(old)
                        .filter(next -> condition.test(old, next))
                        .isPresent());
    }

    private Stream<Recording.InjectedFault> faults(Fault.Kind kind) {
        return history.recording().faults().stream()
                .filter(fault -> fault.fault().kind() == kind);
    }
}
