package org.hatask.benchmarks.calls;

import java.util.stream.Collectors;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/** Uses Dubbo's own protocol with default settings, and fixed server addresses instead of a registry. */
final class DubboCalls implements CallContender {

    /** The remote interface. Must be public, because Dubbo generates a proxy class. */
    public interface WorkService {
        String work(String text, int number);
    }

    @Override
    public AutoCloseable startServer(ProcessPosition position) {
        ProtocolConfig protocol = new ProtocolConfig("dubbo", position.port());
        protocol.setHost("127.0.0.1");
        ServiceConfig<WorkService> service = new ServiceConfig<>();
        service.setInterface(WorkService.class);
        service.setRef(CallContender::execute);
        DubboBootstrap bootstrap = bootstrap().protocol(protocol).service(service);
        bootstrap.start();
        return bootstrap::stop;
    }

    @Override
    public Caller startCaller(ProcessPosition position) {
        ReferenceConfig<WorkService> reference = new ReferenceConfig<>();
        reference.setInterface(WorkService.class);
        reference.setUrl(position.serverPorts().stream()
                .map(port -> "dubbo://127.0.0.1:" + port)
                .collect(Collectors.joining(";")));
        reference.setLoadbalance("roundrobin");
        reference.setTimeout(10_000);
        DubboBootstrap bootstrap = bootstrap().reference(reference);
        bootstrap.start();
        WorkService service = reference.get();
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

    private static DubboBootstrap bootstrap() {
        ApplicationConfig application = new ApplicationConfig("benchmark");
        application.setQosEnable(false);
        return DubboBootstrap.getInstance()
                .application(application)
                .registry(new RegistryConfig(RegistryConfig.NO_AVAILABLE));
    }
}
