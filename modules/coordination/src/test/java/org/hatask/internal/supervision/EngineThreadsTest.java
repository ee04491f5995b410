package org.hatask.internal.supervision;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EngineThreadsTest {

    @Test
    void aThreadGetsTheClassLoaderOfTheEngineAndNotThatOfItsCreator() {
        Thread creator = Thread.currentThread();
        ClassLoader usual = creator.getContextClassLoader();
        creator.setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try {
            assertThat(EngineThreads.create("test", () -> {}).getContextClassLoader())
                    .isSameAs(EngineThreads.class.getClassLoader());
        } finally {
            creator.setContextClassLoader(usual);
        }
    }
}
