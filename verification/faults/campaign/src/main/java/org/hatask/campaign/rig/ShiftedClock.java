package org.hatask.campaign.rig;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Shifts the wall clock of one process with a small preloaded library, which needs a C compiler. The monotonic clock is not
 * shifted, because that clock never jumps on Linux.
 */
final class ShiftedClock {

    private final Optional<Path> library;
    private final Path file;

    ShiftedClock(Optional<Path> library, Path file) {
        this.library = library;
        this.file = file;
        shift(0);
    }

    /** Compiles the library. Returns empty if there is no C compiler. */
    static Optional<Path> library(Path directory) throws IOException {
        Path source = directory.resolve("shifted-clock.c");
        Path library = directory.resolve("shifted-clock.so");
        try (InputStream code = ShiftedClock.class.getResourceAsStream("/campaign/shifted-clock.c")) {
            Files.copy(code, source);
        }
        try {
            Process compiler = new ProcessBuilder(
                            "sh",
                            "-c",
                            "exec cc -shared -fPIC -O1 -o \"$1\" \"$2\"",
                            "cc",
                            library.toString(),
                            source.toString())
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("cc.log").toFile())
                    .start();
            return compiler.waitFor() == 0 ? Optional.of(library) : Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    boolean canShift() {
        return library.isPresent();
    }

    /** Returns the environment variables that preload the library, or none if the library is not available. */
    Map<String, String> environment() {
        return library.map(path -> Map.of("LD_PRELOAD", path.toString(), "SHIFTED_CLOCK", file.toString()))
                .orElse(Map.of());
    }

    /** Sets the offset of the process's wall clock. */
    void shift(int seconds) {
        try {
            Files.writeString(file, Integer.toString(seconds));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
