package org.hatask.support.process;

import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.Semaphore;

/**
 * The program of the {@link Watchdog}. Reads process ids from standard input, and kills these processes when the input ends.
 * Only this class file is on its class path.
 */
final class WatchdogMain {

    static final String READY = "ready";

    private WatchdogMain() {}

    public static void main(String[] args) {
        // Ctrl-C reaches the whole process group. This hook keeps the JVM alive until the parent has exited.
        Semaphore finished = new Semaphore(0);
        Runtime.getRuntime().addShutdownHook(new Thread(finished::acquireUninterruptibly));
        try {
            System.out.println(READY);
            readChildren().forEach(ProcessHandle::destroyForcibly);
        } finally {
            finished.release();
        }
    }

    /** Returns handles, because a handle never affects a later process with the same id. */
    private static List<ProcessHandle> readChildren() {
        List<ProcessHandle> children = new ArrayList<>();
        Scanner input = new Scanner(System.in);
        while (input.hasNextLine()) {
            children.removeIf(child -> !child.isAlive());
            ProcessHandle.of(Long.parseLong(input.nextLine())).ifPresent(children::add);
        }
        return children;
    }
}
