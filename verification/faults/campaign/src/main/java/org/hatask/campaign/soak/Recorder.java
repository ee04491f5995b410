package org.hatask.campaign.soak;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.campaign.rig.ResourceUsage;

/** Collects measurements into time series. A class that appears late gets zeros for the earlier samples. */
final class Recorder {

    /** The packages of classes that HA Task instantiates per link, node or call, including classes of libraries. */
    private static final List<String> TRACKED_PACKAGES = List.of(
            "org.hatask.",
            "org.apache.curator.",
            "org.apache.zookeeper.",
            "io.netty.channel.socket.",
            "io.github.resilience4j.");

    /** Other classes are tracked only after they reach this number of instances. */
    private static final long MIN_INSTANCES = 50;

    static final String HEAP = "heap";
    static final String THREADS = "threads";
    static final String FILES = "files";
    static final String LINKS = "org.hatask.internal.link.Link";
    static final String BREAKERS = "org.hatask.internal.health.NodeBreaker";
    static final String CLIENT_WATCHERS = "org.apache.curator.framework.imps.NamespaceWatcher";
    static final String WATCHES = "watches";
    static final String SESSIONS = "sessions";
    static final String ZNODES = "znodes";

    private final Map<String, Map<String, Series>> figures = new LinkedHashMap<>();
    private final Map<String, Map<String, Series>> instances = new LinkedHashMap<>();

    void add(String process, ResourceUsage reading) {
        add(process, HEAP, Series.Kind.HEAP, reading.heapBytes());
        add(process, THREADS, Series.Kind.COUNT, reading.threads());
        add(process, FILES, Series.Kind.COUNT, reading.files());
        for (String type : List.of(LINKS, BREAKERS, CLIENT_WATCHERS)) {
            add(process, type, Series.Kind.COUNT, reading.instances().getOrDefault(type, 0L));
        }
        Map<String, Series> known = instances.computeIfAbsent(process, name -> new TreeMap<>());
        int before = figure(process, HEAP).values().size() - 1;
        Set<String> classes = new HashSet<>(known.keySet());
        reading.instances().forEach((type, count) -> {
            if (isTracked(type) || count >= MIN_INSTANCES) {
                classes.add(type);
            }
        });
        for (String type : classes) {
            Series series = known.computeIfAbsent(type, name -> {
                Series created = new Series(process, name, Series.Kind.COUNT);
                for (int i = 0; i < before; i++) {
                    created.add(0);
                }
                return created;
            });
            series.add(reading.instances().getOrDefault(type, 0L));
        }
    }

    void addZooKeeper(Map<String, Long> figuresOfServer) {
        String process = "ZooKeeper";
        add(process, WATCHES, Series.Kind.COUNT, figuresOfServer.get("zk_watch_count"));
        add(process, SESSIONS, Series.Kind.COUNT, figuresOfServer.get("zk_num_alive_connections"));
        add(process, ZNODES, Series.Kind.COUNT, figuresOfServer.get("zk_znode_count"));
    }

    private void add(String process, String metric, Series.Kind kind, long value) {
        figures.computeIfAbsent(process, name -> new LinkedHashMap<>())
                .computeIfAbsent(metric, name -> new Series(process, name, kind))
                .add(value);
    }

    static boolean isTracked(String type) {
        return TRACKED_PACKAGES.stream().anyMatch(type::startsWith);
    }

    Series figure(String process, String metric) {
        return figures.get(process).get(metric);
    }

    List<Series> figures() {
        List<Series> all = new ArrayList<>();
        figures.values().forEach(ofProcess -> all.addAll(ofProcess.values()));
        return all;
    }

    List<Series> instances(String process) {
        return instances.get(process).values().stream()
                .sorted(Comparator.comparing(Series::metric))
                .toList();
    }

    Set<String> processes() {
        return instances.keySet();
    }
}
