package org.hatask.campaign.programs.scenario;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.campaign.programs.scenario.Declaration.Limit;
import org.hatask.campaign.programs.scenario.Declaration.Method;

/** Chooses the attributes of each task name. */
final class DeclarationGenerator {

    private final Dice dice;

    // Several names can share one of these limits.
    private final List<Limit> forAllKeys;
    private final List<Limit> forEachKey;

    DeclarationGenerator(Dice dice) {
        this.dice = dice;
        this.forAllKeys = List.of(
                new Limit("few", dice.between(1, 3), 0, false, false),
                new Limit("slow", 0, dice.between(2, 6), false, false));
        this.forEachKey = List.of(
                new Limit("fewperkey", dice.between(1, 2), 0, true, false),
                new Limit("slowperkey", 0, dice.between(1, 2), true, false));
    }

    List<Declaration> generate() {
        return Arrays.stream(Method.values())
                .filter(method -> !method.isFixed())
                .map(this::declare)
                .toList();
    }

    private Declaration declare(Method method) {
        return new Declaration(
                method,
                dice.oneOf(Role.ANY, Role.ANY, Role.ANY, Role.MASTER, Role.WORKER),
                dice.oneOf(1, 2, 3, 5),
                dice.chance(0.15) ? NodeLoss.FAIL : NodeLoss.RERUN,
                dice.chance(0.4) ? Optional.of(Duration.ofSeconds(dice.between(2, 4))) : Optional.empty(),
                dice.chance(0.2) ? dice.between(1, 3) : 0,
                limitFor(method),
                dice.chance(0.25));
    }

    private Optional<Limit> limitFor(Method method) {
        if (method.isKeyed() && dice.chance(0.4)) {
            return Optional.of(new Limit("order", 0, 0, false, true));
        }
        if (method.isKeyed() && dice.chance(0.4)) {
            return Optional.of(dice.oneOf(forEachKey));
        }
        return dice.chance(0.3) ? Optional.of(dice.oneOf(forAllKeys)) : Optional.empty();
    }
}
