package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.hatask.internal.link.protocol.Frame;
import org.hatask.internal.link.protocol.FrameCodec;
import org.hatask.internal.link.protocol.Handshake;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.support.Extended;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the measurement of the round-trip time with heartbeats. */
@Extended
class RoundTripTest {

    private static final NodeReport REPORT =
            new NodeReport(1, 0, 2, 3, 0, List.of(), List.of(), List.of(), 0, List.of());

    private final List<Duration> measured = new CopyOnWriteArrayList<>();

    /** One end of a link, with its own manual clock. */
    private final class End {

        private final List<ByteBuffer> sent = new CopyOnWriteArrayList<>();
        private long nanos;
        private final Link link;

        End(long nanos) {
            this.nanos = nanos;
            Wire wire = new Wire() {
                @Override
                public void send(ByteBuffer message, Consumer<@Nullable Throwable> done) {
                    sent.add(message);
                    done.accept(null);
                }

                @Override
                public Executor thread() {
                    return Runnable::run;
                }

                @Override
                public void close() {}
            };
            Link.LinkListener listener = new Link.LinkListener() {
                @Override
                public void onClosed(Link closed, boolean silent) {}

                @Override
                public void onGoAway(Link leaving) {}

                @Override
                public void onReport(Link reported, NodeReport report) {}

                @Override
                public void onRoundTrip(Link by, Duration roundTrip) {
                    measured.add(roundTrip);
                }
            };
            this.link = new Link(
                    new Handshake.PeerId("b", "b-1"),
                    true,
                    wire,
                    new LinkMemoryBudget(1 << 20).account(new Handshake.PeerId("b", "b-1")),
                    new LinkContext(
                            TestNode.settings(Duration.ofSeconds(1), 1),
                            new TestTasks.Codec(),
                            new TestTasks().receiver,
                            new ServedCalls(),
                            listener),
                    () -> this.nanos);
        }

        Frame beat() throws Exception {
            link.sendHeartbeat(FrameCodec.encodeHeartbeat(REPORT));
            return FrameCodec.decodeAll(sent.get(sent.size() - 1)).get(0);
        }

        void pass(Duration time) {
            nanos += time.toNanos();
        }
    }

    @Test
    void theRoundTripExcludesTheWaitingTimeAtThePeer() throws Exception {
        End a = new End(5_000);
        End b = new End(-7_000_000_000L);

        Frame there = a.beat();
        a.pass(Duration.ofMillis(3));
        b.pass(Duration.ofMillis(3));
        b.link.onMessage(List.of(there));
        a.pass(Duration.ofMillis(700));
        b.pass(Duration.ofMillis(700));
        Frame back = b.beat();
        a.pass(Duration.ofMillis(4));
        a.link.onMessage(List.of(back));

        assertThat(measured).containsExactly(Duration.ofMillis(7));
    }

    @Test
    void impossibleTimestampsAreIgnored() {
        End a = new End(5_000);
        a.pass(Duration.ofSeconds(1));

        for (Frame.RoundTripTimestamps pulse : List.of(
                new Frame.RoundTripTimestamps(1, 0, 0),
                new Frame.RoundTripTimestamps(1, -1, 0),
                new Frame.RoundTripTimestamps(1, Long.MIN_VALUE, 0),
                new Frame.RoundTripTimestamps(1, Long.MAX_VALUE, 0),
                new Frame.RoundTripTimestamps(1, 1, -1),
                new Frame.RoundTripTimestamps(1, 1, Long.MIN_VALUE),
                new Frame.RoundTripTimestamps(Long.MIN_VALUE, 1, Long.MAX_VALUE),
                new Frame.RoundTripTimestamps(1, 1, Duration.ofSeconds(1).toNanos() + 1))) {
            a.link.onMessage(List.of(new Frame.Heartbeat(REPORT, pulse)));
        }

        assertThat(measured).isEmpty();
        a.link.onMessage(List.of(new Frame.Heartbeat(REPORT, new Frame.RoundTripTimestamps(1, 1, 0))));
        assertThat(measured).containsExactly(Duration.ofSeconds(1));
    }

    @Test
    void bothEndsOfARealLinkMeasureTheRoundTrip() {
        LinkSettings settings =
                TestNode.withLongHeartbeatTimeout(TestNode.LONG, Duration.ofMillis(50), 10, Duration.ofSeconds(1));
        try (TestNode a = TestNode.start("a", settings);
                TestNode b = TestNode.start("b", settings)) {
            List<String> heard = new CopyOnWriteArrayList<>();
            for (TestNode node : List.of(a, b)) {
                node.transport.addReportListener(new ReportListener() {
                    @Override
                    public void onReport(String nodeId, String incarnation, NodeReport report) {}

                    @Override
                    public void onRoundTrip(String nodeId, String incarnation, Duration roundTrip) {
                        assertThat(roundTrip).isPositive();
                        heard.add(nodeId);
                    }
                });
            }
            TestTasks.get(a.call(b, "hello"));

            await().untilAsserted(() -> assertThat(heard).contains("a", "b"));
        }
    }
}
