package org.hatask.campaign.rig;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.net.TcpProxy.Direction;

/**
 * The route from one process to a port of another: a {@link TcpProxy} whose traffic passes a {@link Flow} in each direction. The
 * proxy does not listen while the target does not, so that clients are refused as they would be without a proxy. The monitor
 * guards the state.
 */
final class ProxiedRoute implements AutoCloseable {

    private final InetSocketAddress target;
    private final Flow toServer;
    private final Flow toClient;
    private final TcpProxy proxy;
    private boolean targetListens = true;
    private int rejections;

    ProxiedRoute(InetSocketAddress address, InetSocketAddress target, Flow toServer, Flow toClient) {
        this.target = target;
        this.toServer = toServer;
        this.toClient = toClient;
        this.proxy = new TcpProxy(address, target, connection -> new FlowInterceptor());
    }

    int port() {
        return proxy.port();
    }

    InetSocketAddress target() {
        return target;
    }

    /** Returns the number of open connections. */
    int connections() {
        return proxy.connections().size();
    }

    synchronized boolean targetListens() {
        return targetListens;
    }

    synchronized void targetListens(boolean listens) {
        targetListens = listens;
        updateListening();
    }

    /** Acts as a rejecting firewall until {@link #admit}: resets open connections and refuses new ones. */
    synchronized void reject() {
        rejections++;
        updateListening();
        proxy.cut();
    }

    /** Resets the open connections. */
    void reset() {
        proxy.cut();
    }

    synchronized void admit() {
        rejections--;
        updateListening();
    }

    private void updateListening() {
        proxy.setListening(targetListens && rejections == 0);
    }

    @Override
    public void close() {
        proxy.close();
    }

    private final class FlowInterceptor implements TcpProxy.Interceptor {

        @Override
        public void beforeConnect() throws InterruptedException {
            // A TCP handshake needs both directions.
            toServer.awaitDelivery();
            toClient.awaitDelivery();
        }

        @Override
        public void connectFailed(IOException cause) {
            if (cause instanceof ConnectException) {
                targetListens(false);
            }
        }

        @Override
        public boolean intercept(Direction direction, byte[] message) throws InterruptedException {
            flow(direction).awaitDelivery();
            return true;
        }

        @Override
        public void beforeClose(Direction direction) throws InterruptedException {
            flow(direction).awaitDelivery();
        }

        private Flow flow(Direction direction) {
            return direction == Direction.TO_SERVER ? toServer : toClient;
        }
    }
}
