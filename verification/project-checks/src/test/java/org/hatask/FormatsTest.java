package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.support.Documentation;
import org.hatask.support.Fixtures;
import org.junit.jupiter.api.Test;

/** Keeps the scripts that users have applied, and the fixtures that show what their nodes have stored and sent. */
class FormatsTest {

    private static final Path SCRIPTS = Documentation.ROOT.resolve("modules/jdbc/src/main/resources/org/hatask/jdbc");

    @Test
    void noScriptOrFixtureIsChangedOrDeleted() throws Exception {
        List<Path> changed = new ArrayList<>();
        for (Map.Entry<Path, String> listed : Fixtures.checksums().entrySet()) {
            if (!Files.exists(listed.getKey()) || !checksumOf(listed.getKey()).equals(listed.getValue())) {
                changed.add(listed.getKey());
            }
        }

        assertThat(changed)
                .as(
                        "Restore these files. Add a script or a format instead, as docs/development/maintenance.md describes")
                .isEmpty();
    }

    @Test
    void everyScriptAndFixtureHasAChecksum() throws Exception {
        List<Path> files = new ArrayList<>(filesBelow(SCRIPTS));
        files.addAll(filesBelow(Fixtures.FOLDER));
        files.removeAll(Fixtures.checksums().keySet());
        StringBuilder missing = new StringBuilder();
        for (Path file : files) {
            String name = Documentation.ROOT.relativize(file).toString().replace('\\', '/');
            missing.append('\n').append(checksumOf(file)).append("  ").append(name);
        }

        assertThat(files)
                .withFailMessage("Add these lines to verification/fixtures/checksums.txt:%s", missing)
                .isEmpty();
    }

    @Test
    void everyFormatHasFixturesAndOnlyTheNewestMayLackItsCommit() throws Exception {
        List<String> listed = Fixtures.listedFormats();
        assertThat(listed).isNotEmpty();
        for (int i = 0; i < listed.size(); i++) {
            assertThat(listed.get(i)).as("formats.txt").matches((i + 1) + " [0-9a-f]{40}");
        }

        assertThat(filesBelow(Fixtures.FOLDER).stream().map(Fixtures::formatOf).distinct())
                .as("the formats that have fixtures, compared with formats.txt")
                .containsAll(IntStream.rangeClosed(1, listed.size()).boxed().toList())
                .allMatch(format -> format <= listed.size() + 1);
    }

    /** Returns the files in the subfolders, except hidden ones such as {@code .DS_Store}. */
    private static List<Path> filesBelow(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> Files.isRegularFile(file) && !folder.equals(file.getParent()))
                    .filter(file -> !file.getFileName().toString().startsWith("."))
                    .sorted()
                    .toList();
        }
    }

    private static String checksumOf(Path file) throws IOException, NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file)));
    }
}
