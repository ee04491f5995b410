package org.hatask.benchmarks.calls;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.SslConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** Uses Dubbo's own protocol with default settings, and fixed server addresses instead of a registry. */
final class DubboCalls implements CallContender {

    /** The remote interface. Must be public, because Dubbo generates a proxy class. */
    public interface WorkService {
        String work(String text, int number);
    }

    private static final String PROBE = "readable on the wire";

    /** 127.0.0.1 as one number. Dubbo replaces the usual form with the machine's address, which the certificate does not name. */
    private static final String LOOPBACK = "2130706433";

    private final boolean usesTls;

    private DubboCalls(boolean usesTls) {
        this.usesTls = usesTls;
    }

    static DubboCalls plain() {
        return new DubboCalls(false);
    }

    static DubboCalls overTls() {
        return new DubboCalls(true);
    }

    @Override
    public AutoCloseable startServer(ProcessPosition position) {
        ProtocolConfig protocol = new ProtocolConfig("dubbo", position.port());
        protocol.setHost(LOOPBACK);
        if (usesTls) {
            protocol.setSslEnabled(true);
        }
        ServiceConfig<WorkService> service = new ServiceConfig<>();
        service.setInterface(WorkService.class);
        service.setRef(CallContender::execute);
        DubboBootstrap bootstrap = bootstrap().protocol(protocol).service(service);
        bootstrap.start();
        return bootstrap::stop;
    }

    @Override
    public Caller startCaller(ProcessPosition position) {
        ReferenceConfig<WorkService> reference = reference(position.serverPorts());
        DubboBootstrap bootstrap = bootstrap().reference(reference);
        bootstrap.start();
        WorkService service = reference.get();
        position.serverPorts().forEach(this::verifyWire);
        return new Caller() {
            @Override
            public String work(String text, int number) {
                return service.work(text, number);
            }

            @Override
            public void close() {
                bootstrap.stop();
            }
        };
    }

    /** Watches one call, because Dubbo falls back to plain text when its TLS settings are incomplete. */
    private void verifyWire(int serverPort) {
        try (Wiretap wire = new Wiretap(serverPort)) {
            ReferenceConfig<WorkService> reference = reference(List.of(wire.port()));
            reference.get().work(PROBE, 0);
            reference.destroy();
            if (wire.shows(PROBE) == usesTls || wire.showsTls13() != usesTls) {
                throw new IllegalStateException("The call to Dubbo's port " + serverPort + " was not sent "
                        + (usesTls ? "over TLS 1.3." : "as plain text."));
            }
        }
    }

    private static ReferenceConfig<WorkService> reference(List<Integer> ports) {
        ReferenceConfig<WorkService> reference = new ReferenceConfig<>();
        reference.setInterface(WorkService.class);
        reference.setUrl(
                ports.stream().map(port -> "dubbo://" + LOOPBACK + ":" + port).collect(Collectors.joining(";")));
        reference.setLoadbalance("roundrobin");
        reference.setTimeout(10_000);
        return reference;
    }

    private DubboBootstrap bootstrap() {
        ApplicationConfig application = new ApplicationConfig("benchmark");
        application.setQosEnable(false);
        DubboBootstrap bootstrap = DubboBootstrap.getInstance()
                .application(application)
                .registry(new RegistryConfig(RegistryConfig.NO_AVAILABLE));
        return usesTls ? bootstrap.ssl(mutualTls()) : bootstrap;
    }

    /** Both sides authenticate themselves, as the nodes of HA Task do. */
    private static SslConfig mutualTls() {
        SslConfig ssl = new SslConfig();
        ssl.setServerKeyCertChainPath(Certificates.chain().getPath());
        ssl.setServerPrivateKeyPath(Certificates.key().getPath());
        ssl.setServerTrustCertCollectionPath(Certificates.authority().getPath());
        ssl.setClientKeyCertChainPath(Certificates.chain().getPath());
        ssl.setClientPrivateKeyPath(Certificates.key().getPath());
        ssl.setClientTrustCertCollectionPath(Certificates.authority().getPath());
        return ssl;
    }
}
