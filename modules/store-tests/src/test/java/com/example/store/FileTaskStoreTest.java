package com.example.store;

import java.nio.file.Path;
import org.hatask.spi.TaskStore;
import org.hatask.test.TaskStoreConformanceTest;
import org.junit.jupiter.api.io.TempDir;

/** Shows that the API is enough for a persistent store. No internal class is on the class path of this module. */
class FileTaskStoreTest extends TaskStoreConformanceTest {

    @TempDir
    Path directory;

    @Override
    protected TaskStore newStore() {
        return new FileTaskStore(directory);
    }

    @Override
    protected TaskStore sameStore() {
        return new FileTaskStore(directory);
    }
}
