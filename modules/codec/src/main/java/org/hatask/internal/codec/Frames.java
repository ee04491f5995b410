package org.hatask.internal.codec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Stack traces: where it was thrown stands above where it was called, and before each line the node on which it ran. */
final class Frames {

    /** More would tell nobody anything, and durable tasks keep them. */
    private static final int MAX = 64;

    private static final String NODE = "node ";

    /** Calls the methods of tasks. */
    private static final String INVOKER = "org.hatask.internal.execute.TaskInvoker";

    /** What stands between the caller of a task and its answer. */
    private static final List<String> ENGINE =
            List.of("org.hatask.internal.execute.", "org.hatask.internal.dispatch.", "org.hatask.internal.link.");

    private static final String BEHIND_NODE = "//";

    private Frames() {}

    /** The frames of the task's method and of what it called, four items each: class, method, file and line. */
    static @Nullable Object[] taken(Throwable error) {
        List<@Nullable Object> items = new ArrayList<>();
        for (StackTraceElement frame : error.getStackTrace()) {
            if (frame.getClassName().equals(INVOKER) || items.size() >= 4 * MAX) {
                break;
            }
            String node = frame.getClassLoaderName();
            boolean isOfOther = node != null && node.startsWith(NODE);
            items.add(isOfOther ? node + BEHIND_NODE + frame.getClassName() : frame.getClassName());
            items.add(frame.getMethodName());
            items.add(frame.getFileName());
            items.add(frame.getLineNumber());
        }
        return items.toArray();
    }

    /** @param node where those ran that tell no other; null for this one */
    static StackTraceElement[] made(@Nullable Object[] items, @Nullable String node) {
        StackTraceElement[] frames = new StackTraceElement[items.length / 4];
        for (int i = 0; i < frames.length; i++) {
            String[] place = JdkValues.<String>get(items, 4 * i).split(BEHIND_NODE, 2);
            String ranOn = place.length == 2 ? place[0] : node == null ? null : NODE + node;
            frames[i] = new StackTraceElement(
                    ranOn,
                    null,
                    null,
                    place[place.length - 1],
                    JdkValues.get(items, 4 * i + 1),
                    (String) items[4 * i + 2],
                    JdkValues.get(items, 4 * i + 3));
        }
        return frames;
    }

    /** Below what another node told: from where this thread called the task. */
    static void addCaller(Throwable error) throws NotPortableException {
        StackTraceElement[] here = new Throwable().getStackTrace();
        int caller = 0;
        while (caller < here.length && isEngine(here[caller].getClassName())) {
            caller++;
        }
        List<StackTraceElement> all = new ArrayList<>(Arrays.asList(OwnState.trace(error)));
        all.addAll(Arrays.asList(here).subList(caller, here.length));
        OwnState.setTrace(error, all.toArray(StackTraceElement[]::new));
    }

    private static boolean isEngine(String className) {
        return ENGINE.stream().anyMatch(className::startsWith);
    }
}
