package org.hatask.internal.masteronly;

import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.StandbyException;
import org.hatask.internal.codec.Supertypes;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.context.Lifecycle;
import org.springframework.core.PriorityOrdered;
import org.springframework.util.ClassUtils;

/**
 * Makes the {@code @KafkaListener}, {@code @JmsListener} and {@code @RabbitListener} methods of {@code @MasterOnly} beans
 * (the <em>marked</em> beans) parts of their components.
 *
 * <p>The three libraries share one design, so this class uses only names and links to none of them. A <em>scanner</em>, which
 * is a post-processor, turns each listener method into an endpoint, and passes the endpoint to a <em>registry</em>, which
 * creates and starts a container. This class proxies the registry and withholds the endpoints of marked beans. The registry
 * therefore cannot start their containers, and a {@link ListenerPart} creates them instead. Thread-safe.
 */
public final class MessageListeners implements BeanPostProcessor, PriorityOrdered, ComponentParts {

    private static final Logger log = LoggerFactory.getLogger(MessageListeners.class);

    private static final Set<String> SCANNERS = Set.of(
            "org.springframework.kafka.annotation.KafkaListenerAnnotationBeanPostProcessor",
            "org.springframework.jms.annotation.JmsListenerAnnotationBeanPostProcessor",
            "org.springframework.amqp.rabbit.annotation.RabbitListenerAnnotationBeanPostProcessor");

    private static final Set<String> REGISTRIES = Set.of(
            "org.springframework.kafka.config.KafkaListenerEndpointRegistry",
            "org.springframework.jms.config.JmsListenerEndpointRegistry",
            "org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry");

    private final AbstractBeanFactory beans;
    private final ComponentPostProcessor components;

    /** The names under which the marked beans are injected. A name is added before its bean is initialized. */
    private final Set<String> marked = ConcurrentHashMap.newKeySet();

    private final List<ScannerFilter> filters = new CopyOnWriteArrayList<>();

    /** The withheld endpoints, by the object in which a scanner has found them. Guarded by the monitor of this object. */
    private final IdentityHashMap<Object, List<ListenerPart.Endpoint>> endpoints = new IdentityHashMap<>();

    public MessageListeners(AbstractBeanFactory beans, ComponentPostProcessor components) {
        this.beans = beans;
        this.components = components;
    }

    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        String target = ScopedProxyUtils.getTargetBeanName(name);
        if (components.annotation(bean, name) != null
                || (beans.containsLocalBean(target) && components.annotation(target) != null)) {
            marked.add(ComponentPostProcessor.publicName(name));
            filterScanners();
        }
        return bean;
    }

    private synchronized void filterScanners() {
        List<BeanPostProcessor> processors = beans.getBeanPostProcessors();
        for (int i = 0; i < processors.size(); i++) {
            if (Supertypes.include(processors.get(i).getClass(), SCANNERS)) {
                ScannerFilter filter = new ScannerFilter(processors.get(i));
                filters.add(filter);
                processors.set(i, filter);
            }
        }
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!Supertypes.include(bean.getClass(), REGISTRIES)) {
            return bean;
        }
        Map<String, Lifecycle> containers = new ConcurrentHashMap<>();
        return ListenerPart.proxy(bean, call -> onRegistryCall(call, containers));
    }

    /** Withholds the endpoints of marked beans, and adds the existing containers of these beans to the results of lookups. */
    @SuppressWarnings("unchecked")
    private @Nullable Object onRegistryCall(MethodInvocation call, Map<String, Lifecycle> containers) throws Throwable {
        Object[] arguments = call.getArguments();
        Map<String, Lifecycle> found = new LinkedHashMap<>(containers);
        return switch (call.getMethod().getName()) {
            case "registerListenerContainer" ->
                withhold(arguments[0], arguments[1], containers) ? null : call.proceed();
            case "getListenerContainer" -> found.containsKey(arguments[0]) ? found.get(arguments[0]) : call.proceed();
            case "getListenerContainerIds" -> union(call.proceed(), found.keySet());
            case "getListenerContainersMatching" -> {
                found.entrySet()
                        .removeIf(entry -> !(arguments[0] instanceof Predicate<?> byId
                                ? ((Predicate<String>) byId).test(entry.getKey())
                                : ((BiPredicate<String, Object>) arguments[0]).test(entry.getKey(), entry.getValue())));
                yield union(call.proceed(), found.values());
            }
            case "getListenerContainers", "getAllListenerContainers" -> union(call.proceed(), found.values());
            default -> call.proceed();
        };
    }

    private static Set<Object> union(@Nullable Object ofRegistry, Collection<?> ofComponents) {
        Set<Object> all = new LinkedHashSet<>(ofRegistry instanceof Collection<?> some ? some : List.of());
        all.addAll(ofComponents);
        return all;
    }

    private synchronized boolean withhold(Object endpoint, Object factory, Map<String, Lifecycle> containers) {
        BeanWrapper properties = new BeanWrapperImpl(endpoint);
        Object bean = properties.isReadableProperty("bean") ? properties.getPropertyValue("bean") : null;
        List<ListenerPart.Endpoint> ofBean = endpoints.get(bean);
        if (bean == null || ofBean == null) {
            return false;
        }
        ListenerPart.validate(properties, AopProxyUtils.ultimateTargetClass(bean));
        return ofBean.add(new ListenerPart.Endpoint(endpoint, factory, containers));
    }

    @Override
    public synchronized List<? extends Lifecycle> find(String beanName, Object bean) {
        return filters.stream()
                .flatMap(filter -> endpoints.getOrDefault(filter.scanned.get(beanName), List.of()).stream())
                .distinct()
                .map(endpoint -> new ListenerPart(endpoint, bean))
                .toList();
    }

    private synchronized void expectEndpointsOf(Object bean) {
        endpoints.putIfAbsent(bean, new ArrayList<>());
    }

    /**
     * Passes each marked bean to a scanner only once, although cold standby creates the bean at every promotion. A scan has
     * effects that cannot be repeated, such as declaring queues and retry topics.
     */
    private final class ScannerFilter implements BeanPostProcessor {

        private final BeanPostProcessor scanner;

        /** The scanned object of each marked bean, by bean name. */
        private final Map<String, Object> scanned = new ConcurrentHashMap<>();

        ScannerFilter(BeanPostProcessor scanner) {
            this.scanner = scanner;
        }

        @Override
        public @Nullable Object postProcessAfterInitialization(Object bean, String name) {
            if (!marked.contains(ComponentPostProcessor.publicName(name))) {
                return scanner.postProcessAfterInitialization(bean, name);
            }
            if (bean instanceof FactoryBean<?> proxyFactory) {
                scanDeclaredType(name, proxyFactory.getObjectType());
            } else if (!(bean instanceof ScopedObject) && !isScanned(ComponentPostProcessor.publicName(name), bean)) {
                scan(ComponentPostProcessor.publicName(name), bean);
            }
            return bean;
        }

        /** A JDK proxy needs the methods of its interfaces, whereas the scan of a class has found those of the class. */
        private boolean isScanned(String name, Object bean) {
            Object earlier = scanned.get(name);
            return earlier != null
                    && AopProxyUtils.ultimateTargetClass(earlier) == AopProxyUtils.ultimateTargetClass(bean)
                    && AopUtils.isJdkDynamicProxy(earlier) == AopUtils.isJdkDynamicProxy(bean);
        }

        /** Scans a bean of a cold standby before the bean exists, because Kafka accepts retry topics only during startup. */
        private void scanDeclaredType(String name, @Nullable Class<?> proxyType) {
            if (proxyType == null || proxyType == ClassUtils.getUserClass(proxyType)) {
                return;
            }
            ProxyFactory placeholder = new ProxyFactory();
            placeholder.setTargetClass(ClassUtils.getUserClass(proxyType));
            placeholder.addAdvice((MethodInterceptor) call -> {
                throw new StandbyException("Bean '" + name + "' does not exist yet");
            });
            try {
                scan(name, placeholder.getProxy(beans.getBeanClassLoader()));
            } catch (RuntimeException e) {
                // An expression such as #{__listener.topic} needs the instance. Any other error occurs again.
                log.debug("The listeners of bean '{}' are scanned when the bean is created", name, e);
            }
        }

        private void scan(String name, Object bean) {
            expectEndpointsOf(bean);
            scanner.postProcessAfterInitialization(bean, name);
            scanned.put(name, bean);
        }
    }
}
