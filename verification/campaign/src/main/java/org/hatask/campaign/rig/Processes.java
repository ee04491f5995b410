package org.hatask.campaign.rig;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.zookeeper.ZooKeeperProcess;

/** The settings that the campaign's child JVMs share. */
final class Processes {

    private static final String APPLICATION = "campaign";

    private Processes() {}

    static JavaProcess.Builder jvm(String name, Path directory, String mainClass) {
        return JavaProcess.mainClass(mainClass)
                .name(name)
                .packagedApplication(APPLICATION)
                .lightweight()
                .options("-Djava.net.preferIPv4Stack=true")
                .logFile(directory.resolve(name + ".log"));
    }

    /** Returns a ZooKeeper server that is not started yet. */
    static JavaProcess zooKeeper(
            String name, Path directory, int clientPort, List<String> jvmOptions, List<String> settings) {
        return new ZooKeeperProcess(
                        name, directory, clientPort, Duration.ofMillis(500), settings, jvm -> jvm.packagedApplication(
                                        APPLICATION)
                                .options("-Xmx128m")
                                .options(jvmOptions))
                .process();
    }
}
