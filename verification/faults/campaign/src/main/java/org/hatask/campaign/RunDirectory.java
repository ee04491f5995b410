package org.hatask.campaign;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.springframework.util.FileSystemUtils;

/** Names and deletes the directory that holds the logs and data of a run. */
public final class RunDirectory {

    private RunDirectory() {}

    /** Returns a directory that is unique to this run and this process. */
    public static Path of(String run) {
        return Path.of(System.getProperty("campaign.directory", "target/campaign"))
                .resolve(run + "-" + ProcessHandle.current().pid());
    }

    public static void delete(Path directory) {
        try {
            FileSystemUtils.deleteRecursively(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + directory, e);
        }
    }
}
