package org.hatask.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads and records {@code verification/fixtures}, which has a folder with the stored data and the messages of each version. */
public final class Fixtures {

    /** The tag of the tests that record fixtures. */
    public static final String TAG = "fixtures";

    /** Whether the tests replace the fixtures of the version in the POM. */
    public static final boolean IS_RECORDING = Boolean.getBoolean("fixtures.record");

    private static final Path FOLDER = Documentation.ROOT.resolve("verification/fixtures");
    private static final Pattern VERSION = Pattern.compile("<version>(.+?)(-SNAPSHOT)?</version>");

    private Fixtures() {}

    /** Returns the file or folder with this name from each version that has one. Fails if no version has one. */
    public static List<Path> find(String name) throws IOException {
        try (Stream<Path> versions = Files.list(FOLDER)) {
            List<Path> found = versions.map(version -> version.resolve(name))
                    .filter(Files::exists)
                    .sorted()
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
            Files.write(fileToRecord(name), current);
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

    /** Returns the path of a fixture of the version in the POM, and creates its folder. */
    public static Path fileToRecord(String name) throws IOException {
        String pom = Files.readString(Documentation.ROOT.resolve("pom.xml"));
        String version =
                VERSION.matcher(pom).results().findFirst().orElseThrow().group(1);
        Path file = FOLDER.resolve(version).resolve(name);
        Files.createDirectories(file.getParent());
        return file;
    }
}
