package org.hatask.internal.link;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.hatask.HaTask;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.MasterAdmission;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.tcp.TcpConnector;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.supervision.IdleSleep;
import org.springframework.beans.factory.support.StaticListableBeanFactory;

/** A node with default settings in a separate process. Prints its port and incarnation, and exits when its standard input closes. */
final class SmallNode {

    static final TaskDefinition ECHO = Tasks.of(SampleTasks.class, "echo");
    static final TaskDefinition HOLD = Tasks.of(SampleTasks.class, "hold");
    static final TaskDefinition RELEASE = Tasks.of(SampleTasks.class, "release");

    static class SampleTasks {

        private final CountDownLatch released = new CountDownLatch(1);

        @HaTask
        public String echo(String text) {
            return text;
        }

        /** Blocks until {@link #release} is called, and returns the length of the text. */
        @HaTask
        public int hold(String text) throws InterruptedException {
            released.await();
            return text.length();
        }

        @HaTask
        public void release() {
            released.countDown();
        }
    }

    private static volatile Node self = TestNode.node("small", 1);

    private SmallNode() {}

    static Attempt attempt(TaskDefinition task, String taskId) {
        return new Attempt(
                task, taskId, 1, 0, System.nanoTime() + Duration.ofMinutes(5).toNanos(), "ignored");
    }

    public static void main(String[] arguments) throws Exception {
        StaticListableBeanFactory beans = new StaticListableBeanFactory();
        beans.addBean("bean", new SampleTasks());
        TaskRegistry registry = new TaskRegistry(List.of(ECHO, HOLD, RELEASE));
        LinkSettings settings = LinkSettings.of(Duration.ofSeconds(2), Duration.ofSeconds(1), 3, 16 * 1024 * 1024);
        TaskExecutor executor = new TaskExecutor(
                new ExecutorSettings(16, 1000, false),
                () -> 0,
                () -> self,
                new TaskInvoker(new TaskProxies(beans), new NoContext()),
                System::nanoTime,
                new RunningAttempts(System::nanoTime),
                TaskObserver.NONE,
                new NoContext(),
                new ArgumentChanges(null, () -> 0),
                () -> false,
                new IdleSleep(),
                MasterAdmission.MasterBeans.NONE,
                TaskExecutor.RunListener.NONE);
        TcpConnector connector = new TcpConnector(settings, TestNode.TLS);
        LinkTransport transport = new LinkTransport(
                "test",
                () -> self,
                ClusterKeys.of(TestNode.KEY),
                Tasks.CODEC,
                new TaskReceiver(() -> registry, Tasks.CODEC, executor),
                () -> NodeReport.capture(executor.inFlight(), List.of()),
                settings,
                connector,
                ReportListener.NONE,
                new IdleSleep());
        int port = connector.listen(InetAddress.getLoopbackAddress(), 0, 0, transport.acceptor());
        self = TestNode.node(self, port);
        System.out.println(port + " " + self.incarnation() + " " + self.linkFingerprint());
        while (System.in.read() >= 0) {}
        System.exit(0);
    }
}
