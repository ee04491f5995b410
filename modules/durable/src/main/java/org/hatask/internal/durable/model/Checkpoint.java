package org.hatask.internal.durable.model;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.hatask.internal.text.KeyHash;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * Holds everything from which a later attempt of a task continues: the saved value, the finished steps, and the children that they cover.
 * The value and the results stay serialized. Immutable.
 *
 * <p>The stored text is <code>{"steps":{"charge":[…],"mail":[]},"value":[…],"valueVersion":"","stepVersions":{"charge":""},
 * "gaps":[[0,2]],"resets":[1,3]}</code>. Only nodes of formats 2 and 3 read the empty versions, without which they would drop unknown
 * fields. They apply the entry of the first step to all later steps. Format 1 stores a value without steps as the whole text.
 *
 * <p>Each write replaces that text. So beyond {@link #MAX_WITHOUT_BLOCKS}, committed steps move to <em>blocks</em>, which have the same
 * form and never change. The steps of the text then start with <code>"":"3 9f86…"</code>: the number of blocks, and their hash. Formats 1
 * and 2 require an array there, so they treat the task as unreadable instead of running it without the blocks.
 *
 * <p>A new step <em>resets</em> the failures of its task. The checkpoint holds the number of resets and the attempt of the last one, so
 * that a reset commits together with its step.
 */
public final class Checkpoint {

    /** Replaces a result that cannot be stored, so that a retry does not repeat the step. The codec never writes two values. */
    public static final String LOST_RESULT = "[null,\"lost\"]";

    /** Ends a task that names a new step in each attempt and never succeeds. */
    private static final int MAX_RESETS = 100;

    /** How many characters of steps the text keeps in the form that formats 1 and 2 read. */
    private static final int MAX_WITHOUT_BLOCKS = 16_384;

    /** The same limit after the first block. Small steps share a block, so that they need fewer rows. */
    private static final int MAX_AFTER_BLOCKS = 1_024;

    private static final String START = "{\"steps\":{";
    private static final Pattern BLOCK_COUNT = Pattern.compile(Pattern.quote(START) + "\"\":\"(\\d{1,9}) ");

    /** The codec has already limited the values, which this class only skips. */
    private static final JsonFactory JSON = JsonFactory.builderWithJackson2Defaults()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .build())
            .build();

    /**
     * Saves the value, or finishes a step.
     *
     * @param step the name of the step; null to save the value
     * @param json the value, or the result of the step
     * @param children the children that a later attempt does not submit again because of this change
     */
    public record Change(@Nullable String step, String json, Range children) {

        public boolean savesValue() {
            return step == null;
        }
    }

    /** The indexes of children, including {@code from} and excluding {@code to}. */
    public record Range(int from, int to) {

        public boolean isEmpty() {
            return from >= to;
        }
    }

    /** The steps that are in no block. */
    private final Map<String, String> steps = new LinkedHashMap<>();

    /** Shared with the copies of this checkpoint. That is safe, because they all have the committed steps that move here. */
    private Map<String, String> stepsInBlocks = Collections.synchronizedMap(new LinkedHashMap<>());

    private List<String> blocks = List.of();
    private String hashOfBlocks = "";

    /** The characters that the steps of the blocks would add to the text. */
    private long lengthOfBlocks;

    /** The children that were submitted between steps. A later attempt submits them again. */
    private final List<Range> gaps = new ArrayList<>();

    private @Nullable String value;

    private int children;
    private int resets;
    private int attemptOfLastReset;

    /** The members of the JSON object of {@link #steps}, so that a new step does not serialize all earlier ones again. */
    private final StringBuilder stepsJson = new StringBuilder();

    /** Creates the checkpoint of a task that has saved nothing. */
    public Checkpoint() {}

    private Checkpoint(Checkpoint other) {
        steps.putAll(other.steps);
        stepsJson.append(other.stepsJson);
        stepsInBlocks = other.stepsInBlocks;
        blocks = other.blocks;
        hashOfBlocks = other.hashOfBlocks;
        lengthOfBlocks = other.lengthOfBlocks;
        copyAllButSteps(other);
    }

    /**
     * Parses a stored checkpoint.
     *
     * @throws UnreadableTaskException if the list of steps is corrupt, or a block is missing
     */
    public Checkpoint(JournalStore.Entry stored) {
        children = stored.children();
        if (!stored.text().startsWith(START)) {
            value = stored.text();
            return;
        }
        try {
            blocks = stored.blocks();
            for (String block : blocks) {
                parse(block);
                moveStepsTo(block);
            }
            parse(stored.text());
        } catch (IOException | JacksonException e) {
            // The parser's message quotes the data, which the status must not show.
            throw new UnreadableTaskException(
                    "The steps of task " + stored.task() + " are corrupt. Check their effects, and restart the task",
                    null);
        }
    }

    private void copyAllButSteps(Checkpoint other) {
        gaps.addAll(other.gaps);
        value = other.value;
        children = other.children;
        resets = other.resets;
        attemptOfLastReset = other.attemptOfLastReset;
    }

    /** Returns how many blocks belong to a stored text. */
    public static int countBlocks(String text) {
        Matcher count = BLOCK_COUNT.matcher(text);
        return count.lookingAt() ? Integer.parseInt(count.group(1)) : 0;
    }

    private void parse(String text) throws IOException {
        if (!text.startsWith(START)) {
            throw new IOException("No steps");
        }
        try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), text)) {
            json.nextToken();
            while (!json.nextValue().isStructEnd()) {
                switch (String.valueOf(json.currentName())) {
                    case "steps" -> {
                        while (!json.nextValue().isStructEnd()) {
                            if (!json.currentName().isEmpty()) {
                                addStep(json.currentName(), skipArray(json, text));
                            } else if (!referenceToBlocks().equals(json.getString())) {
                                throw new IOException("Other blocks");
                            }
                        }
                    }
                    case "value" -> value = skipArray(json, text);
                    case "gaps" -> {
                        while (json.nextToken() == JsonToken.START_ARRAY) {
                            gaps.add(new Range(json.nextIntValue(0), json.nextIntValue(0)));
                            json.nextToken();
                        }
                    }
                    case "resets" -> {
                        resets = json.nextIntValue(0);
                        attemptOfLastReset = json.nextIntValue(0);
                        json.nextToken();
                    }
                    default -> json.skipChildren();
                }
            }
        }
    }

    /** Returns the text of the array at which the parser stands. */
    private static String skipArray(JsonParser json, String text) throws IOException {
        if (!json.isExpectedStartArrayToken()) {
            throw new IOException("Not an array");
        }
        int start = (int) json.currentTokenLocation().getCharOffset();
        return text.substring(
                start, (int) json.skipChildren().currentTokenLocation().getCharOffset() + 1);
    }

    /** Returns this checkpoint with the changes that the running attempt of the task has made, in their order. */
    public Checkpoint with(List<Change> changes, TaskRecord task) {
        if (changes.isEmpty()) {
            return this;
        }
        Checkpoint next = new Checkpoint(this);
        changes.forEach(change -> next.apply(change, task));
        return next;
    }

    /**
     * Works like {@link #with} for the committed checkpoint, and first moves its steps to a new block if they are too long. The block does
     * not depend on the changes, so a write that arrives late cannot give it another content.
     */
    public Checkpoint next(List<Change> changes, TaskRecord task) {
        if (stepsJson.length() <= (blocks.isEmpty() ? MAX_WITHOUT_BLOCKS : MAX_AFTER_BLOCKS)
                || changes.stream().allMatch(Change::savesValue)) {
            return with(changes, task);
        }
        String block = START + stepsJson + "}" + stepVersionsJson() + "}";
        List<String> longer = new ArrayList<>(blocks);
        longer.add(block);
        Checkpoint next = new Checkpoint(this);
        next.blocks = Collections.unmodifiableList(longer);
        next.moveStepsTo(block);
        return next.with(changes, task);
    }

    private void moveStepsTo(String block) {
        stepsInBlocks.putAll(steps);
        hashOfBlocks = KeyHash.of(hashOfBlocks + block);
        lengthOfBlocks += stepsJson.length() + 1;
        steps.clear();
        stepsJson.setLength(0);
    }

    private String referenceToBlocks() {
        return blocks.size() + " " + hashOfBlocks;
    }

    private void apply(Change change, TaskRecord task) {
        if (change.step() == null) {
            value = change.json();
        } else {
            addStep(change.step(), change.json());
            if (task.failures() > 0 && task.attempt() != attemptOfLastReset && resets < MAX_RESETS) {
                resets++;
                attemptOfLastReset = task.attempt();
            }
        }
        cover(change.children());
    }

    private void addStep(String name, String result) {
        stepsJson
                .append(steps.isEmpty() ? "" : ",")
                .append(TaskJson.toJson(name))
                .append(':')
                .append(result);
        steps.put(name, result);
    }

    private void cover(Range range) {
        if (range.isEmpty()) {
            return;
        }
        gaps.add(new Range(children, Math.max(children, range.to())));
        // The gaps are sorted, and a new step usually lies behind all earlier ones.
        int first = gaps.size() - 1;
        while (first > 0 && gaps.get(first - 1).to() > range.from()) {
            first--;
        }
        List<Range> affected = gaps.subList(first, gaps.size());
        List<Range> before = List.copyOf(affected);
        affected.clear();
        for (Range gap : before) {
            affected.add(new Range(gap.from(), Math.min(gap.to(), range.from())));
            affected.add(new Range(Math.max(gap.from(), range.to()), gap.to()));
        }
        affected.removeIf(Range::isEmpty);
        children = Math.max(children, range.to());
    }

    /** Returns whether a later attempt keeps the child with this index. */
    public boolean covers(int child) {
        return child < children && gaps.stream().noneMatch(gap -> gap.from() <= child && child < gap.to());
    }

    /** Returns the serialized value, or null if the task has saved none. */
    public @Nullable String value() {
        return value;
    }

    /** Returns the serialized result of a step, or null if the step has not finished. */
    public @Nullable String resultOf(String step) {
        return stepsInBlocks.getOrDefault(step, steps.get(step));
    }

    /** Returns a copy of the serialized results by the name of the step, in the order in which the steps were stored. */
    public Map<String, String> steps() {
        Map<String, String> all = new LinkedHashMap<>();
        // Unlike an iterator, forEach holds the lock of the map.
        stepsInBlocks.forEach(all::put);
        all.putAll(steps);
        return all;
    }

    /** Returns the texts of the blocks, oldest first. */
    public List<String> blocks() {
        return blocks;
    }

    /** Returns the number of the last attempt whose step has reset the failures, or 0. */
    public int attemptOfLastReset() {
        return attemptOfLastReset;
    }

    /** Returns the index after the last covered child. */
    public int children() {
        return children;
    }

    /** Returns the number of characters that count for the size limit: those of the text and of the steps in the blocks. */
    public long length() {
        return lengthOfBlocks + text("").length();
    }

    /** Returns the {@link #length} that this checkpoint would have {@link #with} the changes, without copying its steps. */
    public long lengthWith(List<Change> changes, TaskRecord task) {
        Checkpoint outline = new Checkpoint();
        // The text repeats the name of the first step.
        steps.keySet().stream().findFirst().ifPresent(first -> outline.addStep(first, ""));
        outline.lengthOfBlocks = lengthOfBlocks + stepsJson.length() - outline.stepsJson.length();
        outline.copyAllButSteps(this);
        changes.forEach(change -> outline.apply(change, task));
        return outline.length();
    }

    /** Returns how many characters a step adds to a checkpoint that has other steps, and covers the children before this index. */
    public static long lengthOfStep(Change step, int nextChild) {
        Range range = step.children();
        String gap = range.isEmpty() || range.from() == nextChild ? "" : ",[" + nextChild + "," + range.from() + "]";
        return ("," + TaskJson.toJson(String.valueOf(step.step())) + ":" + gap).length()
                + (long) step.json().length();
    }

    /** Returns the text to store beside the {@link #blocks}. */
    public String text() {
        return text(blocks.isEmpty() ? "" : "\"\":\"" + referenceToBlocks() + (steps.isEmpty() ? "\"" : "\","));
    }

    private String stepVersionsJson() {
        return steps.isEmpty()
                ? ""
                : ",\"stepVersions\":{"
                        + TaskJson.toJson(steps.keySet().iterator().next()) + ":\"\"}";
    }

    private String text(String beforeSteps) {
        String ranges = gaps.stream()
                .map(gap -> "[" + gap.from() + "," + gap.to() + "]")
                .collect(Collectors.joining(","));
        return START + beforeSteps + stepsJson + "}"
                + (value == null ? "" : ",\"value\":" + value + ",\"valueVersion\":\"\"")
                + stepVersionsJson()
                + (gaps.isEmpty() ? "" : ",\"gaps\":[" + ranges + "]")
                + (resets == 0 ? "" : ",\"resets\":[" + resets + "," + attemptOfLastReset + "]") + "}";
    }
}
