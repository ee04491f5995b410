package org.hatask.internal.autoconfigure;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Base64;

/** A key that the first process makes and all others of the same user read. Nobody else can do either. */
final class LocalKeyFile {

    private static final int KEY_BYTES = 32;
    private static final String NAME = "cluster.key";

    private final Path directory;

    LocalKeyFile(Path directory) {
        this.directory = directory;
    }

    /** The key in Base64. Of several processes that start at once, all get the same. */
    String readOrCreate() throws IOException {
        Files.createDirectories(directory);
        Path file = directory.resolve(NAME);
        // Java makes temporary files that only their owner can read.
        Path own = Files.createTempFile(directory, "new", ".key");
        try {
            Files.writeString(own, newKey());
            link(file, own);
            requirePrivate(file, own);
            return Files.readString(file);
        } finally {
            Files.deleteIfExists(own);
        }
    }

    /** Either the whole file appears, or the one that is there stays. */
    private static void link(Path file, Path own) throws IOException {
        try {
            Files.createLink(file, own);
        } catch (FileAlreadyExistsException e) {
            // Another process was here before.
        }
    }

    private static String newKey() {
        byte[] bytes = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    /** The directory may be one where others write, too: then the file may be a stranger's. */
    private static void requirePrivate(Path file, Path own) throws IOException {
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                || !Files.getOwner(file, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(own))) {
            throw new IOException(file + " belongs to somebody else");
        }
        PosixFileAttributeView view =
                Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (view == null) {
            return; // On Windows the home directory is its user's alone.
        }
        for (PosixFilePermission permission : view.readAttributes().permissions()) {
            if (!permission.name().startsWith("OWNER_")) {
                throw new IOException("others may open " + file + " ("
                        + PosixFilePermissions.toString(view.readAttributes().permissions())
                        + "): delete it, then a new one is made");
            }
        }
    }
}
