package org.hatask.benchmarks.calls;

import java.util.List;
import java.util.stream.Stream;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteCompute;
import org.apache.ignite.Ignition;
import org.apache.ignite.configuration.IgniteConfiguration;
import org.apache.ignite.logger.NullLogger;
import org.apache.ignite.spi.communication.tcp.TcpCommunicationSpi;
import org.apache.ignite.spi.discovery.tcp.TcpDiscoverySpi;
import org.apache.ignite.spi.discovery.tcp.ipfinder.vm.TcpDiscoveryVmIpFinder;

/** Uses Ignite's compute grid from a client node. Ignite balances round robin by default. */
final class IgniteCalls implements CallContender {

    /** The JVM options that Ignite's documentation requires. */
    static final List<String> JAVA_OPTIONS = Stream.of(
                    "jdk.internal.access",
                    "jdk.internal.misc",
                    "sun.nio.ch",
                    "sun.util.calendar",
                    "java.io",
                    "java.nio",
                    "java.net",
                    "java.util",
                    "java.util.concurrent",
                    "java.util.concurrent.locks",
                    "java.util.concurrent.atomic",
                    "java.lang",
                    "java.lang.invoke",
                    "java.math",
                    "java.time",
                    "java.text")
            .map(name -> "--add-opens=java.base/" + name + "=ALL-UNNAMED")
            .toList();

    @Override
    public AutoCloseable startServer(ProcessPosition position) {
        return Ignition.start(config(position));
    }

    @Override
    public Caller startCaller(ProcessPosition position) {
        Ignite ignite = Ignition.start(config(position).setClientMode(true));
        IgniteCompute compute = ignite.compute(ignite.cluster().forServers());
        return new Caller() {
            @Override
            public String work(String text, int number) {
                return compute.call(() -> CallContender.execute(text, number));
            }

            @Override
            public void close() {
                ignite.close();
            }
        };
    }

    private static IgniteConfiguration config(ProcessPosition position) {
        List<String> servers =
                position.serverPorts().stream().map(port -> "127.0.0.1:" + port).toList();
        TcpDiscoverySpi discovery =
                new TcpDiscoverySpi().setIpFinder(new TcpDiscoveryVmIpFinder().setAddresses(servers));
        if (!position.isCaller()) {
            discovery.setLocalPort(position.port()).setLocalPortRange(0);
        }
        return new IgniteConfiguration()
                .setIgniteInstanceName("benchmark-" + position.index())
                .setLocalHost("127.0.0.1")
                .setDiscoverySpi(discovery)
                .setCommunicationSpi(new TcpCommunicationSpi().setLocalPort(position.port() + 1))
                .setWorkDirectory(System.getProperty("java.io.tmpdir"))
                .setGridLogger(new NullLogger())
                .setMetricsLogFrequency(0);
    }
}
