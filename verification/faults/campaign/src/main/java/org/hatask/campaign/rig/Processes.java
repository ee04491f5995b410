package org.hatask.campaign.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.hatask.campaign.app.CampaignNode;
import org.hatask.support.jdbc.Scripts;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.UnpackedJar;
import org.hatask.support.zookeeper.ZooKeeperProcess;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.FileSystemUtils;

/** The settings that the campaign's child JVMs share. */
public final class Processes {

    /** The tick of ZooKeeper that {@code application.yaml} expects. */
    static final Duration SHORT_TICK = Duration.ofMillis(500);

    private static final String APPLICATION = "campaign";

    private Processes() {}

    /** Unpacks the campaign's jar once, so that the child JVMs start faster. */
    public static void unpack() throws IOException, InterruptedException {
        Path records = Files.createTempDirectory(APPLICATION);
        try {
            UnpackedJar.prepare(
                    APPLICATION,
                    CampaignNode.class.getName(),
                    "--campaign.events=" + records,
                    "--campaign.unfenced=" + records.resolve("unfenced.log"));
        } finally {
            FileSystemUtils.deleteRecursively(records);
        }
    }

    static JavaProcess.Builder jvm(String name, Path directory, String mainClass) {
        return JavaProcess.mainClass(mainClass)
                .name(name)
                .packagedApplication(APPLICATION)
                .lightweight()
                .options("-Djava.net.preferIPv4Stack=true")
                .logFile(directory.resolve(name + ".log"));
    }

    /** Returns an H2 server that is not started yet. */
    static JavaProcess database(Path directory, int port) {
        return jvm("db", directory, "org.h2.tools.Server")
                .options("-Dh2.bindAddress=127.0.0.1")
                .arguments("-tcp", "-tcpPort", Integer.toString(port), "-ifNotExists")
                .arguments("-baseDir", directory.resolve("h2").toString())
                .build();
    }

    /** Creates HA Task's tables in the H2 server before the nodes start, because H2 can lose a table that two processes change. */
    static void applyScripts(int port) {
        Scripts.run("h2", new DriverManagerDataSource(databaseUrl(port)));
    }

    static String databaseUrl(int port) {
        // A paused writer keeps its lock, so other writers use a short lock timeout.
        return "jdbc:h2:tcp://127.0.0.1:" + port + "/./campaign;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=1000;USER=sa";
    }

    /** Returns a ZooKeeper server that is not started yet. */
    static JavaProcess zooKeeper(
            String name,
            Path directory,
            int clientPort,
            Duration tick,
            List<String> jvmOptions,
            List<String> settings) {
        return new ZooKeeperProcess(
                        name,
                        directory,
                        clientPort,
                        tick,
                        settings,
                        jvm -> jvm.packagedApplication(APPLICATION)
                                .options("-Xmx128m")
                                .options(jvmOptions))
                .process();
    }
}
