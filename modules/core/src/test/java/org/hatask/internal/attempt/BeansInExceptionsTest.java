package org.hatask.internal.attempt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.node.POJONode;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.Min;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.hatask.HaTask;
import org.hatask.internal.codec.KnownBeans;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;

/** No bean is written as part of an exception. None of these beans has a stereotype annotation. */
class BeansInExceptionsTest {

    private static final String SECRET = "s3cret";

    static class Service {
        String apiKey = SECRET;
    }

    @Validated
    static class Payments extends Service {

        @HaTask
        public void pay(@Min(1) int amount) {}

        public void login(@Min(1) int user, String password) {}
    }

    record Settings(String apiKey) {}

    record Wrapper(Object value, String note) {}

    record Strict(Object value) {
        Strict {
            Objects.requireNonNull(value);
        }
    }

    static class Failure extends RuntimeException {
        final Object source;
        final int code = Integer.parseInt("7");

        Failure(Object source) {
            this.source = source;
        }
    }

    static class Factory implements FactoryBean<Service> {

        @Override
        public Service getObject() {
            return new Service();
        }

        @Override
        public Class<?> getObjectType() {
            return Service.class;
        }
    }

    private static final TaskDefinition TASK = Tasks.of(Payments.class, "pay");

    private final GenericApplicationContext parent = new GenericApplicationContext();
    private final GenericApplicationContext context = new GenericApplicationContext(parent);
    private TaskCodec codec;

    @BeforeEach
    void start() {
        parent.registerBean("ofParent", Service.class, Service::new);
        parent.refresh();
        context.getBeanFactory().registerScope("thread", new SimpleThreadScope());
        context.registerBean(KnownBeans.class, () -> new KnownBeans(context.getBeanFactory()));
        context.registerBean(MethodValidationPostProcessor.class);
        context.registerBean("validated", Payments.class, Payments::new);
        context.registerBean("singleton", Service.class, Service::new);
        context.registerBean("lazy", Service.class, Service::new, bean -> bean.setLazyInit(true));
        context.registerBean("scoped", Service.class, Service::new, bean -> bean.setScope("thread"));
        context.registerBean("prototype", Service.class, Service::new, bean -> bean.setScope("prototype"));
        context.registerBean("product", Factory.class, Factory::new);
        context.registerBean("record", Settings.class, () -> new Settings(SECRET));
        context.registerBean("map", Map.class, () -> new HashMap<>(Map.of("apiKey", SECRET)));
        context.registerBean("proxy", Object.class, () -> new ProxyFactory(new Service()).getProxy());
        context.refresh();
        codec = new TaskCodec(1024 * 1024, List.of(), context.getBean(KnownBeans.class)::contains, List.of());
    }

    @AfterEach
    void stop() {
        context.close();
        parent.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "singleton",
                "lazy",
                "scoped",
                "prototype",
                "product",
                "record",
                "map",
                "proxy",
                "validated",
                "ofParent",
                "late"
            })
    void aBeanIsLeftOutAtAnyDepth(String name) {
        copy(new Failure(new Wrapper("reads the registry", "")));
        context.getBeanFactory().registerSingleton("late", new Service());
        Object bean = context.getBean(name);
        Object target = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean);

        for (Object source : List.of(
                bean,
                target,
                Set.of(target),
                new Object[] {Map.of("a", Optional.of(target))},
                new Wrapper(target, "note"),
                new Strict(target),
                new POJONode(target))) {
            Exception outer = new IllegalStateException("outer", new Failure(source));
            outer.addSuppressed(new Failure(source));

            assertThat(copy(outer).getCause())
                    .isInstanceOfSatisfying(
                            Failure.class, failure -> assertThat(failure.code).isEqualTo(7));
        }
    }

    @Test
    void anEqualObjectThatIsNoBeanArrivesAndNoBeanIsCreatedToFindOut() {
        Failure failure = new Failure(new Settings(SECRET));

        assertThat(new String(codec.writeError(TASK, Outcome.Failed.of(failure)), UTF_8))
                .contains(SECRET);
        assertThat(context.getBeanFactory().containsSingleton("lazy")).isFalse();
    }

    @Test
    void theRestOfAnObjectThatHoldsABeanArrives() {
        Failure arrived = (Failure) copy(new Failure(new Wrapper(context.getBean("singleton"), "note")));

        assertThat(arrived.source).isEqualTo(new Wrapper(null, "note"));
    }

    @Test
    void aViolationOfAValidatedBeanArrivesWithoutTheBean() {
        Throwable error = catchThrowable(() -> context.getBean(Payments.class).pay(0));

        assertThat(copy(error))
                .hasMessage(error.getMessage())
                .isInstanceOfSatisfying(
                        ConstraintViolationException.class,
                        arrived -> assertThat(arrived.getConstraintViolations())
                                .singleElement()
                                .satisfies(violation -> {
                                    assertThat(violation.getPropertyPath()).hasToString("pay.amount");
                                    assertThat(violation.getMessage()).contains("1");
                                    assertThat(violation.getInvalidValue()).isEqualTo(0);
                                    assertThat(violation.getRootBeanClass()).isEqualTo(Payments.class);
                                    assertThat(violation.getRootBean()).isNull();
                                    assertThat(violation.getLeafBean()).isNull();
                                }));
    }

    @Test
    void aViolationArrivesWithoutTheOtherArguments() {
        Throwable error = catchThrowable(() -> context.getBean(Payments.class).login(0, SECRET));

        assertThat(copy(error)).isInstanceOf(ConstraintViolationException.class).hasMessage(error.getMessage());
    }

    private Throwable copy(Throwable error) {
        byte[] json = codec.writeError(TASK, Outcome.Failed.of(error));
        assertThat(new String(json, UTF_8)).doesNotContain(SECRET);
        return codec.readError(TASK, json, "n2").error();
    }
}
