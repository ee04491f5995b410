package org.hatask.internal.coordination.commands;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.SectionCommand;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes operator commands (promote, demote, drain, resume) as a compare-and-set on the store's record {@code /assigned}, which holds the
 * {@link OperatorCommands}. {@link CommandRules} decides whether a command is allowed. The receiving node only stores the command, on
 * condition that the master has not changed. The affected nodes act on the stored command, and the resulting master records the result. A
 * command therefore survives the receiving node.
 *
 * <p>The public methods are thread-safe; the work runs on the coordination thread (the {@link Loop}).
 */
public final class StoreCommandHandler implements CommandHandler {

    private static final Logger log = LoggerFactory.getLogger(StoreCommandHandler.class);
    private static final int MAX_TRIES = 20;
    private static final int MAX_TEXT = 1000;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);
    private static final Duration EXTRA_RESULT_WAIT = Duration.ofSeconds(15);
    private static final Duration HISTORY_WAIT = Duration.ofSeconds(1);
    private static final int MAX_UNSTORED = 1000;

    private final CoordinationStore store;
    private final Loop loop;
    private final StorePaths paths;
    private final ClusterState state;
    private final CommandRules rules;
    private final Duration resultWait;

    /** The entries that wait for the history, oldest first. One write is in progress or scheduled while the queue is not empty. */
    private final Deque<UnstoredEntry> unstored = new ArrayDeque<>();

    private record UnstoredEntry(SectionCommand command, CompletableFuture<Boolean> stored) {}

    /**
     * @param operatorChoosesMaster whether only operators choose the master
     * @param resultWait how long a submission waits for the result before reporting that the command is still in progress
     */
    public StoreCommandHandler(
            CoordinationStore store, ClusterState state, boolean operatorChoosesMaster, Duration resultWait) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        this.rules = new CommandRules(operatorChoosesMaster);
        this.resultWait = resultWait;
    }

    @Override
    public CompletableFuture<OperatorAction> submit(Command command) {
        OperatorAction action =
                OperatorAction.received(command, state.view().self().id(), loop.now());
        log.info(
                "[{}] Operator {} requests {} of node {}{}",
                store.cluster(),
                command.by(),
                action.kind(),
                action.node(),
                command.why() == null ? "" : ": " + command.why());
        CommandRequest request = new CommandRequest(command, action);
        loop.execute(request::attempt);
        // The caller also gets a result if this node stops meanwhile.
        String unknown = "The result of the command is unknown. Check /actuator/ha on another node.";
        CompletableFuture<OperatorAction> response = Timeouts.completeAfter(
                request.result,
                action.withResult(CommandResult.FAILED, unknown, loop.now()),
                resultWait.plus(EXTRA_RESULT_WAIT).toNanos());
        return response.thenApply(finished -> {
            log.info(
                    "[{}] Result of the operator command {} of node {}: {}{}",
                    store.cluster(),
                    finished.kind(),
                    finished.node(),
                    finished.result(),
                    finished.message() == null ? "" : ", " + finished.message());
            return finished;
        });
    }

    @Override
    public OperatorAction refuse(Command command, String reason) {
        OperatorAction refused = OperatorAction.received(
                        command, state.view().self().id(), loop.now())
                .withResult(CommandResult.REFUSED, reason, loop.now());
        log.info(
                "[{}] The command {} of node {} by operator {} is refused: {}",
                store.cluster(),
                command.kind(),
                command.node(),
                command.by(),
                reason);
        update(commands -> commands.with(refused), MAX_TRIES);
        return refused;
    }

    /** The stored state on which a decision is based. */
    private record StoredCommands(OperatorCommands commands, long epoch) {}

    /** Reads the stored state. Completes with empty if the read fails. */
    private CompletableFuture<Optional<StoredCommands>> read(StoreSession session) {
        return session.read(List.of(paths.assigned(), paths.epoch())).thenApplyAsync(this::parse, loop);
    }

    private Optional<StoredCommands> parse(StoreResponse read) {
        StoreRecord commands = read.recordAt(0);
        StoreRecord epoch = read.recordAt(1);
        if (commands == null || epoch == null) {
            return Optional.empty();
        }
        // A corrupt record is replaced by this node's last known copy.
        OperatorCommands known = RecordCodec.readCommands(commands.value())
                .orElseGet(() -> state.view().commands());
        return Optional.of(new StoredCommands(known.withVersion(commands.version()), epoch.version()));
    }

    /** One command, from its arrival to its result. The loop owns the state. */
    private final class CommandRequest {

        private final Command command;
        private final OperatorAction action;
        private final CompletableFuture<OperatorAction> result = new CompletableFuture<>();
        private int attempts;

        CommandRequest(Command command, OperatorAction action) {
            this.command = command;
            this.action = action;
        }

        void attempt() {
            attempts++;
            StoreSession session = store.session();
            if (session != null && state.view().isJoined()) {
                onResult(read(session), read -> read.ifPresentOrElse(stored -> decide(session, stored), this::retry));
            } else if (attempts > 1) {
                retry(); // An earlier attempt may have stored the command.
            } else {
                finish(
                        CommandResult.REFUSED,
                        "This node is not connected to " + store.name()
                                + " or is not a member. Nothing was changed. Send the command to a node that is connected. If there is none, make "
                                + store.name() + " reachable first.");
            }
        }

        private void retry() {
            if (attempts < MAX_TRIES) {
                loop.schedule(RETRY_PAUSE, this::attempt);
            } else {
                finish(
                        CommandResult.FAILED,
                        "There was no response from " + store.name()
                                + ". The command may or may not have been stored. Check /actuator/ha.");
            }
        }

        private void decide(StoreSession session, StoredCommands stored) {
            if (stored.commands().action(action.id()).isPresent()) {
                awaitResult(action); // Stored by an attempt whose response was lost.
                return;
            }
            ClusterView view = state.view();
            Optional<String> refusal = rules.findRefusal(command, view, stored.commands(), stored.epoch(), loop.now());
            if (refusal.isPresent()) {
                refuse(refusal.get());
                return;
            }
            OperatorAction written = rules.takesEffectImmediately(command, view)
                    ? action.withResult(CommandResult.DONE, "The command is in force.", loop.now())
                    : action;
            OperatorCommands next = rules.apply(command, view, stored.commands(), written, loop.now())
                    .updateUnderWay(this::supersede);
            List<StoreWrite> writes = new ArrayList<>();
            writes.add(StoreWrite.check(paths.epoch(), (int) stored.epoch()));
            if (command.kind() == CommandKind.PROMOTE) {
                writes.add(StoreWrite.exists(paths.member(command.node())));
            }
            writes.add(OperatorCommandsWatch.write(paths.assigned(), next));
            onResult(session.write(writes), response -> {
                switch (response.result()) {
                    case DONE -> awaitResult(written);
                    case VERSION_CONFLICT, MISSING ->
                        onResult(read(session), now -> onConflict(stored, now.orElse(null)));
                    case UNKNOWN -> retry();
                    case EXISTS, REFUSED, SESSION_ENDED ->
                        finish(
                                CommandResult.REFUSED,
                                "The command was rejected by " + store.name() + " (" + response.detail()
                                        + "). Nothing was changed.");
                }
            });
        }

        /** Fails an earlier promotion or demotion that this command replaces. */
        private OperatorAction supersede(OperatorAction earlier) {
            return movesMaster(action) && movesMaster(earlier) && !earlier.id().equals(action.id())
                    ? earlier.withResult(
                            CommandResult.FAILED,
                            "The command was replaced by a later one from " + action.by() + ".",
                            loop.now())
                    : earlier;
        }

        private static boolean movesMaster(OperatorAction action) {
            return action.kind() == CommandKind.PROMOTE || action.kind() == CommandKind.DEMOTE;
        }

        /**
         * Retries if only results were recorded meanwhile. Refuses after another command or a change of the master, because the operator
         * decided on the earlier state.
         */
        private void onConflict(StoredCommands before, @Nullable StoredCommands now) {
            boolean unchanged = now != null
                    && now.epoch() == before.epoch()
                    && now.commands().hasSameEffectAs(before.commands())
                    && (command.kind() != CommandKind.PROMOTE
                            || state.view().member(command.node()).isPresent());
            if (unchanged && attempts < MAX_TRIES) {
                attempt();
            } else {
                refuse("Another command arrived, the master changed or the node left at the same time. Nothing was"
                        + " changed. Check /actuator/ha before you repeat the command.");
            }
        }

        private void awaitResult(OperatorAction written) {
            if (written.result() != CommandResult.UNDER_WAY) {
                result.complete(written);
                return;
            }
            loop.schedule(
                    resultWait,
                    () -> result.complete(action.withProgress(
                            "The command is stored and still in progress. See /actuator/ha/history for the result.")));
            checkResult();
        }

        private void checkResult() {
            ClusterView view = state.view();
            view.commands()
                    .action(action.id())
                    .filter(stored -> stored.result() != CommandResult.UNDER_WAY)
                    .ifPresent(result::complete);
            if (!result.isDone()) {
                loop.onResult(view.changed(), changed -> checkResult());
            }
        }

        private void refuse(String reason) {
            OperatorAction refused = action.withResult(CommandResult.REFUSED, reason, loop.now());
            update(commands -> commands.with(refused), MAX_TRIES);
            result.complete(refused);
        }

        private void finish(CommandResult outcome, String message) {
            result.complete(action.withResult(outcome, message, loop.now()));
        }

        private <T> void onResult(CompletableFuture<T> request, Consumer<T> callback) {
            request.thenAcceptAsync(callback, loop).exceptionally(failure -> {
                log.error(
                        "[{}] Unexpected error in an operator command; the command fails. Check /actuator/ha before you repeat it",
                        store.cluster(),
                        failure);
                finish(CommandResult.FAILED, "An internal error has occurred. See the log of this node.");
                return null;
            });
        }
    }

    // ---- recording the results

    @Override
    public CompletableFuture<?> record(SectionCommand command) {
        CompletableFuture<Boolean> stored = new CompletableFuture<>();
        loop.execute(() -> {
            if (unstored.size() == MAX_UNSTORED) {
                unstored.removeFirst();
            }
            unstored.add(new UnstoredEntry(command, stored));
            if (unstored.size() == 1) {
                storeEntries();
            }
        });
        return Timeouts.completeAfter(stored, false, store.session() == null ? 0 : HISTORY_WAIT.toNanos());
    }

    private void storeEntries() {
        readCommands(this::writeEntries, () -> loop.schedule(RETRY_PAUSE, this::storeEntries));
    }

    private void readCommands(BiConsumer<StoreSession, OperatorCommands> onRead, Runnable onFailure) {
        StoreSession session = store.session();
        if (session == null) {
            onFailure.run();
        } else {
            loop.onResult(
                    read(session),
                    read -> read.ifPresentOrElse(stored -> onRead.accept(session, stored.commands()), onFailure));
        }
    }

    private void writeEntries(StoreSession session, OperatorCommands stored) {
        // An empty record may have lost its drains and its appointment, which this write must not make final.
        OperatorCommands next = stored.withVersion(0).equals(OperatorCommands.NONE)
                ? state.view().commands().withVersion(stored.version())
                : stored;
        for (UnstoredEntry entry : unstored) {
            next = next.with(entry.command());
        }
        List<UnstoredEntry> written = List.copyOf(unstored);
        loop.onResult(session.write(List.of(OperatorCommandsWatch.write(paths.assigned(), next))), response -> {
            if (response.isDone()) {
                written.forEach(unstored::remove);
                written.forEach(entry -> entry.stored().complete(true));
            }
            if (!unstored.isEmpty()) {
                // The pause also lets a command for a node win its compare-and-set.
                loop.schedule(RETRY_PAUSE, this::storeEntries);
            }
        });
    }

    @Override
    public void onPromoted(long epoch) {
        String self = state.view().self().id();
        String result = self + " is master of epoch " + epoch + ".";
        update(
                commands -> withoutOwnFailure(commands)
                        .updateUnderWay(action -> isDone(action, self)
                                ? action.withResult(CommandResult.DONE, result, loop.now())
                                : action),
                MAX_TRIES);
        // Fail the promotion of a node that has left only after a delay, because a node that has merely lost its
        // session returns and takes over.
        loop.schedule(
                store.sessionTimeout(),
                () -> update(commands -> isMasterOf(epoch) ? failAbsentNode(commands, result) : commands, MAX_TRIES));
    }

    /** Fails the promotion of a node that has left. Its appointment ends too, or a paused node would take over when it returns. */
    private OperatorCommands failAbsentNode(OperatorCommands commands, String result) {
        OperatorCommands next = commands.updateUnderWay(action -> hasLeft(action)
                ? action.withResult(CommandResult.FAILED, action.node() + " has left; " + result, loop.now())
                : action);
        boolean hasFailed = Optional.ofNullable(next.appointment())
                .map(OperatorCommands.Appointment::actionId)
                .flatMap(next::action)
                .filter(action -> action.result() == CommandResult.FAILED)
                .isPresent();
        return hasFailed && !rules.operatorChoosesMaster() ? next.withAppointment(null) : next;
    }

    private OperatorCommands withoutOwnFailure(OperatorCommands commands) {
        OperatorCommands.Appointment appointment = commands.appointment();
        return appointment != null && appointment.hasFailedOn(state.view().self())
                ? commands.withAppointment(appointment.withoutFailure())
                : commands;
    }

    private static boolean isDone(OperatorAction action, String master) {
        return switch (action.kind()) {
            case PROMOTE -> action.node().equals(master);
            case DEMOTE, DRAIN -> !action.node().equals(master);
            case RESUME, DISMISS -> false;
        };
    }

    private boolean isMasterOf(long epoch) {
        ClusterView view = state.view();
        return view.isMaster(view.self()) && view.lastEpoch() == epoch;
    }

    private boolean hasLeft(OperatorAction action) {
        return action.kind() == CommandKind.PROMOTE
                && state.view().member(action.node()).isEmpty();
    }

    @Override
    public void onDemoted() {
        String self = state.view().self().id();
        if (rules.operatorChoosesMaster()) {
            updateUnderWay(action -> action.kind() == CommandKind.DEMOTE
                            && action.node().equals(self)
                    ? action.withResult(
                            CommandResult.DONE, "There is no master until an operator promotes a node.", loop.now())
                    : action);
        }
    }

    private void updateUnderWay(UnaryOperator<OperatorAction> change) {
        update(commands -> commands.updateUnderWay(change), MAX_TRIES);
    }

    @Override
    public void onPromotionFailed(String problem) {
        update(commands -> withFailedPromotion(commands, OneLine.of(problem, MAX_TEXT)), MAX_TRIES);
    }

    /**
     * Appoints the previous master again if an operator's promotion is in progress. Otherwise this node stays appointed, and its
     * appointment is marked as failed until a start succeeds.
     */
    private OperatorCommands withFailedPromotion(OperatorCommands commands, String reason) {
        Node self = state.view().self();
        OperatorCommands.Appointment failed = commands.appointment();
        if (failed == null || !self.id().equals(failed.nodeId())) {
            return commands;
        }
        String previous = failed.previous();
        Optional<OperatorAction> promotion = Optional.ofNullable(failed.actionId())
                .flatMap(commands::action)
                .filter(action -> action.result() == CommandResult.UNDER_WAY);
        boolean revert = promotion.isPresent() && previous != null && !previous.equals(self.id());
        OperatorCommands next = commands.withAppointment(
                revert
                        ? new OperatorCommands.Appointment(
                                previous, null, null, null, null, null, loop.now(), "failed promotion of " + self.id())
                        : failed.withFailure(self, reason));
        String message = self.id() + " could not start its master duties and is on standby again"
                + (revert ? ", so " + previous + " is appointed as before" : "") + ": " + reason;
        return promotion
                .map(action -> next.with(action.withResult(CommandResult.FAILED, message, loop.now())))
                .orElse(next);
    }

    /** Applies the change to the current content of the record. Logs a warning if all tries fail. */
    private void update(UnaryOperator<OperatorCommands> change, int tries) {
        loop.execute(() -> readCommands(
                (session, stored) -> write(session, stored, change, tries), () -> updateLater(change, tries)));
    }

    private void write(
            StoreSession session, OperatorCommands stored, UnaryOperator<OperatorCommands> change, int tries) {
        OperatorCommands next = change.apply(stored);
        if (next.equals(stored)) {
            return;
        }
        loop.onResult(session.write(List.of(OperatorCommandsWatch.write(paths.assigned(), next))), response -> {
            if (response.result() == StoreResponse.ResultCode.VERSION_CONFLICT && tries > 1) {
                update(change, tries - 1);
            } else if (!response.isDone()) {
                updateLater(change, tries);
            }
        });
    }

    private void updateLater(UnaryOperator<OperatorCommands> change, int tries) {
        if (tries > 1) {
            loop.schedule(RETRY_PAUSE, () -> update(change, tries - 1));
        } else {
            log.warn(
                    "[{}] The result of an operator command could not be written to {}; the history lacks this result."
                            + " Check the current state at /actuator/ha",
                    store.cluster(),
                    paths.assigned());
        }
    }
}
