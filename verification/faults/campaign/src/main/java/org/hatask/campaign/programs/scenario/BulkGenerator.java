package org.hatask.campaign.programs.scenario;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.campaign.programs.scenario.Declaration.Method;
import org.hatask.campaign.programs.scenario.Instruction.OnInterrupt;

/** Writes the programs of bulk tasks, and of the parents that submit them. The key of such a program is its tenant. */
final class BulkGenerator {

    private final Dice dice;
    private final String prefix;
    private int generated;

    /** @param prefix starts the id of each program */
    BulkGenerator(Dice dice, String prefix) {
        this.dice = dice;
        this.prefix = prefix;
    }

    static List<Declaration> declarations() {
        Optional<Duration> timeout = Optional.of(Duration.ofSeconds(30));
        return List.of(
                new Declaration(Method.BULK, Role.ANY, 3, NodeLoss.RERUN, timeout, 2, Optional.empty(), false),
                new Declaration(
                        Method.BULK_PARENT, Role.ANY, 3, NodeLoss.RERUN, Optional.empty(), 1, Optional.empty(), true));
    }

    /** Returns a program of one of two tenants, which writes a row and sometimes throws afterwards. */
    Program item() {
        Instruction last = dice.chance(0.05)
                ? new Instruction.Throw(dice.between(1, 2))
                : new Instruction.Work(dice.between(0, 40), OnInterrupt.THROW);
        return item("tenant" + dice.between(1, 2), last);
    }

    Program item(String tenant, Instruction last) {
        return new Program(prefix + ++generated, Method.BULK.name(), tenant, List.of(new Instruction.Write(), last));
    }

    /** Returns a parent, whose children all become due at the same time. */
    Program parent(int children) {
        List<Instruction> instructions = new ArrayList<>();
        Stream.generate(this::item).limit(children).forEach(child -> instructions.add(new Instruction.Submit(child)));
        return new Program(prefix + ++generated, Method.BULK_PARENT.name(), "", List.copyOf(instructions));
    }
}
