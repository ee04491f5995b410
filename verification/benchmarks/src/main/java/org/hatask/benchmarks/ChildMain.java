package org.hatask.benchmarks;

import java.util.Arrays;
import org.hatask.benchmarks.calls.ContenderProcess;
import org.hatask.benchmarks.durable.DurableProcess;
import org.hatask.benchmarks.masters.LedgerNode;
import org.hatask.benchmarks.overload.OverloadNode;
import org.hatask.benchmarks.slots.SlotsNode;
import org.hatask.benchmarks.web.WebNode;

/** The entry point of the processes that the benchmarks start. The first argument selects the kind of process. */
public final class ChildMain {

    private ChildMain() {}

    public static void main(String[] args) throws Exception {
        String[] rest = Arrays.copyOfRange(args, 1, args.length);
        switch (args[0]) {
            case "member" -> ContenderProcess.run(rest);
            case "durable-node" -> DurableProcess.run(rest);
            case "ledger-node" -> LedgerNode.serve(rest[0], rest[1], rest[2]);
            case "web-node" -> WebNode.serve(Integer.parseInt(rest[0]), rest[1], rest[2]);
            case "slots-node" -> SlotsNode.serve();
            case "overload-node" -> OverloadNode.serve(rest);
            default -> throw new IllegalArgumentException("'" + args[0] + "' is not a known kind of process.");
        }
        // Some of the measured libraries leave threads running.
        System.exit(0);
    }
}
