package org.hatask.internal.cluster;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The evidence against a node, as the node itself publishes it in its member record. A mark is only a preference: a marked node
 * leaves work and masterships to a member without the mark, and keeps them if there is no such member.
 *
 * @param starting whether the application has not finished its startup, which includes its runners
 * @param unfit why the node should get no work, or null
 * @param failing how each task fails that keeps failing on the node, by task name or {@link #ALL_TASKS}
 * @param handOver why the node should give up its masterships, or null
 * @param backingOff whether the node has, or recently had, a cause to hand over, which keeps a mastership from moving in circles. Also
 *     set while the node is cut off from most of its peers
 * @param blocking how each {@code MASTER} task hangs that keeps all {@code MASTER} tasks on the node from succeeding, by task name. Only
 *     the status uses them
 * @param succeeding the {@code ANY} tasks that have succeeded on the node since another member was marked as failing them
 */
public record NodeMarks(
        boolean starting,
        @Nullable String unfit,
        Map<String, String> failing,
        @Nullable String handOver,
        boolean backingOff,
        Map<String, String> blocking,
        List<String> succeeding) {

    /** The name in {@link #failing} for a node on which one task after another fails. */
    public static final String ALL_TASKS = "*";

    public static final NodeMarks NONE = new NodeMarks(false, null, Map.of(), null, false, Map.of(), List.of());

    public NodeMarks {
        // A stored record may lack a map. The copy rejects nulls, and is sorted so that equal nodes have equal bytes.
        failing = failing == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(failing)));
        blocking = blocking == null ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(blocking)));
        succeeding = succeeding == null ? List.of() : List.copyOf(new TreeSet<>(succeeding));
    }

    /** Returns whether the node is marked as failing for this task, or for all tasks. */
    public boolean fails(String task) {
        return failing.containsKey(task) || failing.containsKey(ALL_TASKS);
    }

    /** Returns whether the node is only the last resort for all tasks. */
    public boolean avoidsWork() {
        return starting || unfit != null;
    }

    /** Returns whether the node is only the last resort for a mastership that it does not hold yet. */
    public boolean avoidsMastership() {
        return avoidsWork() || handOver != null || backingOff;
    }
}
