package org.hatask.benchmarks.calls;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import org.hatask.support.TestCertificates;

/** The certificates for the peers that use TLS. The benchmark's process creates them, and the child processes read them. */
final class Certificates {

    private static final String DIRECTORY_PROPERTY = "certificates";
    private static final String AUTHORITY = "authority.pem";
    private static final String CHAIN = "chain.pem";
    private static final String KEY = "key.pem";

    private static Path directory;

    private Certificates() {}

    /** Returns the JVM option with which a child process finds the certificates. The first call creates them. */
    static synchronized String javaOption() {
        if (directory == null) {
            directory = create();
        }
        return "-D" + DIRECTORY_PROPERTY + "=" + directory;
    }

    private static Path create() {
        try {
            Path created = Files.createTempDirectory("ha-benchmark-certificates-");
            TestCertificates certificates =
                    new TestCertificates(created).authority("authority").issue("node", "authority", "ip:127.0.0.1");
            Files.writeString(created.resolve(AUTHORITY), certificates.certificatePem("authority"));
            Files.writeString(created.resolve(CHAIN), certificates.certificatePem("node"));
            Files.writeString(created.resolve(KEY), certificates.keyPem("node"));
            return created;
        } catch (Exception e) {
            throw new IllegalStateException("The certificates could not be created", e);
        }
    }

    static File authority() {
        return file(AUTHORITY);
    }

    static File chain() {
        return file(CHAIN);
    }

    static File key() {
        return file(KEY);
    }

    private static File file(String name) {
        return new File(System.getProperty(DIRECTORY_PROPERTY), name);
    }
}
