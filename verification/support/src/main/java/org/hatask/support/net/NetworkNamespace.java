package org.hatask.support.net;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.Programs;

/**
 * A Linux network namespace that acts as a separate host. The namespace has no name and no connection to the network of
 * this machine. The kernel deletes it with its interfaces and rules when its last process exits, and no such process
 * outlives this JVM. Not thread-safe.
 */
public final class NetworkNamespace implements AutoCloseable {

    /** Starts a command in a new, empty namespace. */
    public static final List<String> LAUNCHER = List.of("unshare", "--net");

    private static final String FORWARD = "echo 1 > /proc/sys/net/ipv4/ip_forward";

    private final Path directory;
    private final JavaProcess holder;
    private final List<AutoCloseable> contents = new ArrayList<>();
    private int interfaces;

    /** Creates a namespace that forwards packets. Its processes log to the directory. */
    public NetworkNamespace(Path directory) {
        this(directory, LAUNCHER, ProcessHandle.current());
    }

    /** @param outsider a process whose network must stay unchanged */
    private NetworkNamespace(Path directory, List<String> launcher, ProcessHandle outsider) {
        this.directory = directory;
        this.holder = JavaProcess.program(List.of("sleep", "infinity"))
                .launcher(launcher)
                .start();
        // Until unshare has run, a command would change the network of this machine.
        holder.await("it has its own network", Duration.ofSeconds(30), () -> isSeparateFrom(outsider));
        run("ip link set lo up && " + FORWARD);
    }

    /** Returns the namespace of this JVM, which must have been started with the {@link #LAUNCHER}. Its sockets reach the attached hosts. */
    public static NetworkNamespace ofThisProcess(Path directory) {
        return new NetworkNamespace(
                directory, List.of(), ProcessHandle.current().parent().orElseThrow());
    }

    /** Skips the test if programs or rights are missing. */
    public static void assumeAvailable() {
        List.of("unshare", "nsenter", "ip", "nft", "curl").forEach(Programs::assumeInstalled);
        Programs.Result trial = Programs.run(List.of(
                "unshare",
                "--net",
                "sh",
                "-c",
                "PATH=$PATH:/usr/sbin; ip link add veth0 type veth peer name veth1 && " + FORWARD
                        + " && nft 'add table nat; add chain nat out { type nat hook postrouting priority 0; };"
                        + " add rule nat out masquerade'"));
        if (trial.status() != 0) {
            abort("Network namespaces with NAT need root and kernel support: " + trial.output());
        }
    }

    private boolean isSeparateFrom(ProcessHandle outsider) {
        try {
            return !Files.readSymbolicLink(Path.of("/proc/" + holder.pid() + "/ns/net"))
                    .equals(Files.readSymbolicLink(Path.of("/proc/" + outsider.pid() + "/ns/net")));
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Creates a namespace whose default route leads to this one. It is closed with this namespace.
     *
     * @param network the first three numbers of an IPv4 network. The new namespace gets the address 2, and this one gets 1
     */
    public NetworkNamespace attach(String network) {
        NetworkNamespace child = new NetworkNamespace(directory);
        contents.add(child);
        run(
                "ip link add %1$s type veth peer name eth0 netns %2$d && ip addr add %3$s.1/24 dev %1$s && ip link set %1$s up"
                        .formatted("veth" + interfaces++, child.holder.pid(), network));
        child.run("ip addr add %1$s.2/24 dev eth0 && ip link set eth0 up && ip route add default via %1$s.1"
                .formatted(network));
        return child;
    }

    /** Creates a container as Docker does: at 172.17.0.2, with NAT for its outgoing connections. */
    public NetworkNamespace container() {
        addRule("nat", "postrouting", "ip saddr 172.17.0.0/24 masquerade");
        return attach("172.17.0");
    }

    /** Adds an nftables rule to the chain of this type and hook. */
    public void addRule(String type, String hook, String rule) {
        run("nft 'add table test; add chain test %2$s { type %1$s hook %2$s priority 0; }; add rule test %2$s %3$s'"
                .formatted(type, hook, rule));
    }

    /** Removes all rules. There must be at least one. */
    public void removeRules() {
        run("nft delete table test");
    }

    /** Starts a process in this namespace. The process is killed when the namespace is closed. */
    public JavaProcess start(String name, JavaProcess.Builder process) {
        JavaProcess started = process.name(name)
                .launcher(enter())
                .logFile(directory.resolve(name + ".log"))
                .start();
        contents.add(started);
        return started;
    }

    /** Runs a program in this namespace until it exits. */
    public Programs.Result execute(String... command) {
        List<String> all = new ArrayList<>(enter());
        all.addAll(List.of(command));
        return Programs.run(all);
    }

    private void run(String script) {
        Programs.Result result = execute("sh", "-c", "PATH=$PATH:/usr/sbin; " + script);
        if (result.status() != 0) {
            throw new IllegalStateException(script + " failed: " + result.output());
        }
    }

    private List<String> enter() {
        return List.of("nsenter", "--net", "--target", Long.toString(holder.pid()));
    }

    @Override
    public void close() throws Exception {
        try (holder) {
            for (int i = contents.size() - 1; i >= 0; i--) {
                contents.get(i).close();
            }
        }
    }
}
