package org.hatask.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads and records {@code verification/fixtures}, which has a folder with the stored data and the messages of each format. */
public final class Fixtures {

    /** The tag of the tests that record fixtures. */
    public static final String TAG = "fixtures";

    /** Whether the tests record the fixtures of the {@linkplain #nextFormat next format}. */
    public static final boolean IS_RECORDING = Boolean.getBoolean("fixtures.record");

    public static final Path FOLDER = Documentation.ROOT.resolve("verification/fixtures");

    private static final String FORMAT = "format-";

    private Fixtures() {}

    /** Returns the file or folder with this name from each version that has one. Fails if no version has one. */
    public static List<Path> find(String name) throws IOException {
        try (Stream<Path> versions = Files.list(FOLDER)) {
            List<Path> found = versions.map(version -> version.resolve(name))
                    .filter(Files::exists)
                    .sorted(Comparator.comparingInt(Fixtures::formatOf))
                    .toList();
            if (found.isEmpty()) {
                throw new AssertionError(
                        "There is no fixture " + name + ". Record it as docs/development/maintenance.md describes.");
            }
            return found;
        }
    }

    /**
     * Returns the content of a fixture in each version.
     *
     * @param current what this version writes; used only while recording
     */
    public static List<byte[]> ofEachVersion(String name, byte[] current) throws IOException {
        if (IS_RECORDING) {
            record(name, current);
        }
        List<byte[]> contents = new ArrayList<>();
        for (Path file : find(name)) {
            contents.add(Files.readAllBytes(file));
        }
        return contents;
    }

    /** Asserts that each version wrote the same text as this version, so that old and new nodes understand each other. */
    public static void assertUnchanged(String name, String current) throws IOException {
        for (byte[] recorded : ofEachVersion(name, current.getBytes(StandardCharsets.UTF_8))) {
            assertThat(current).as(name).isEqualTo(new String(recorded, StandardCharsets.UTF_8));
        }
    }

    /** Writes a fixture of the next format. Refuses to change a file that has a checksum. */
    public static void record(String name, byte[] content) throws IOException {
        Path file = FOLDER.resolve(FORMAT + nextFormat()).resolve(name);
        if (checksums().containsKey(file) && !Arrays.equals(content, Files.readAllBytes(file))) {
            throw new AssertionError(file + " is in checksums.txt, so it is not recorded again. If the file is on main,"
                    + " add its format to formats.txt, which starts a new folder. Otherwise delete its checksum.");
        }
        Files.createDirectories(file.getParent());
        Files.write(file, content);
    }

    /** Returns the number of the first format that {@code formats.txt} does not list. */
    public static int nextFormat() throws IOException {
        return listedFormats().size() + 1;
    }

    /** Returns the number of the format to which a fixture belongs. */
    public static int formatOf(Path fixture) {
        return Integer.parseInt(FOLDER.relativize(fixture).getName(0).toString().substring(FORMAT.length()));
    }

    /** Returns the lines of {@code formats.txt}, each with a number and a commit. */
    public static List<String> listedFormats() throws IOException {
        return entriesOf("formats.txt").toList();
    }

    /** Returns the SHA-256 of each script and fixture that must not change. The file has the form of {@code sha256sum}. */
    public static Map<Path, String> checksums() throws IOException {
        return entriesOf("checksums.txt")
                .map(line -> line.split(" [ *]", 2))
                .collect(Collectors.toMap(entry -> Documentation.ROOT.resolve(entry[1]), entry -> entry[0]));
    }

    private static Stream<String> entriesOf(String list) throws IOException {
        return Files.readAllLines(FOLDER.resolve(list)).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"));
    }
}
