package org.hatask.internal.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.micrometer.context.ContextRegistry;
import io.micrometer.context.integration.Slf4jThreadLocalAccessor;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.tracing.PropagatedContext;
import org.hatask.internal.tracing.ThreadLocalValue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;

/** Tests the user together with the registered values, as an application with both libraries has them. */
class CallerContextTest {

    private static final ThreadLocal<Object> TENANT = new ThreadLocal<>();
    private static final ThreadLocal<Object> REGION = new ThreadLocal<>();
    private static final TaskDefinition WORK = Tasks.of(Desk.class, "work");
    private static final TaskDefinition HANDLER = Tasks.of(Desk.class, "handle");

    private final ContextRegistry registry = new ContextRegistry()
            .registerThreadLocalAccessor("tenant", TENANT)
            .registerThreadLocalAccessor("region", REGION)
            .registerThreadLocalAccessor(new Slf4jThreadLocalAccessor());
    private final CallerContext context = contextThatAllows(getClass().getPackageName());

    record Tenant(String id) {}

    static class Desk {

        @HaTask(delivery = Delivery.DURABLE)
        public void work() {}

        @HaTask(delivery = Delivery.DURABLE)
        public void handle(FailedTask task) {}
    }

    private CallerContext contextThatAllows(String... packages) {
        ClassLoader loader = getClass().getClassLoader();
        return new UserContext(
                new PropagatedContext(List.of(), () -> ThreadLocalValue.findAll(registry), List.of(packages), loader),
                new AuthenticationCodec(List.of(packages), loader, value -> false),
                new DefaultListableBeanFactory(),
                true);
    }

    @AfterEach
    void clear() {
        context.clear();
    }

    private static void logIn(String name) {
        SecurityContextHolder.getContext()
                .setAuthentication(
                        name.equals("anonymous")
                                ? new AnonymousAuthenticationToken(
                                        "key", name, AuthorityUtils.createAuthorityList("ROLE_ANONYMOUS"))
                                : new TestingAuthenticationToken(name, "", "ROLE_USER"));
    }

    /** Captures the thread with this user and tenant, each of which may be null, and clears the thread. */
    private String stored(String user, Object tenant) {
        if (user != null) {
            logIn(user);
        }
        TENANT.set(tenant);
        String captured = context.captureForStore("work");
        context.clear();
        return captured;
    }

    private static String describeThread() {
        Authentication user = SecurityContextHolder.getContext().getAuthentication();
        return (user == null ? null : user.getName()) + " of " + TENANT.get() + " in " + REGION.get() + " for "
                + MDC.get("request");
    }

    private String merged(String prepared, String submitter) {
        context.restoreFromStore(WORK, context.merge("work", prepared, submitter));
        String seen = describeThread();
        context.clear();
        return seen;
    }

    @Test
    void theSubmitterAddsOnlyWhatThePreparedContextLacks() {
        REGION.set("north");
        MDC.put("request", "r2");
        String submitter = stored("bob", "birch");
        MDC.put("request", "r1");

        assertThat(merged(stored("ann", "ash"), submitter)).isEqualTo("ann of ash in north for r1");
        assertThat(merged(stored("ann", null), submitter)).isEqualTo("ann of birch in north for r2");
        assertThat(merged(stored("anonymous", "ash"), submitter)).isEqualTo("bob of ash in north for r2");
        assertThat(merged("", submitter)).isEqualTo("bob of birch in north for r2");
        assertThat(merged(submitter, "")).isEqualTo("bob of birch in north for r2");
        assertThat(merged(stored("anonymous", null), "")).isEqualTo("anonymous of null in null for null");
        MDC.setContextMap(Map.of());
        assertThat(merged(stored(null, "ash"), submitter)).isEqualTo("bob of ash in north for r2");
    }

    @Test
    void theRegisteredValuesOfAStoredContextAreThoseOfASchedule() {
        TENANT.set(new Tenant("ash"));
        REGION.set("north");
        String ofSchedule = context.captureValues("work");
        MDC.put("request", "r1");
        String ofAnn = stored("ann", new Tenant("ash"));
        REGION.set("north");
        String withoutUser = stored(null, new Tenant("ash"));

        assertThat(context.registeredValues(ofAnn)).isEqualTo(ofSchedule);
        assertThat(context.registeredValues(withoutUser)).isEqualTo(ofSchedule);
        context.restoreFromStore(WORK, context.registeredValues(ofAnn));
        assertThat(describeThread()).isEqualTo("null of Tenant[id=ash] in north for null");
    }

    @Test
    void theRegisteredValuesAreEmptyForOnlyAUserOrAnMdc() {
        assertThat(context.registeredValues(stored("ann", null))).isEmpty();
        MDC.put("request", "r1");
        assertThat(context.registeredValues(stored("ann", null))).isEmpty();
    }

    @Test
    void theRegisteredValuesOfAnUnreadableTextAreThatText() {
        for (String text : List.of("{", "[1]\tann", "{\"tenant\":\"" + "ü".repeat(5000) + "\"}")) {
            assertThat(context.registeredValues(text)).isEqualTo(text);
        }
    }

    @Test
    void aMergedContextThatIsTooLongIsRejected() {
        REGION.set("x".repeat(5000));
        String submitter = stored(null, null);
        String prepared = stored(null, "x".repeat(5000));

        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> context.merge("work", prepared, submitter));
    }

    @Test
    void anotherUserOrValueIsAConflict() {
        String prepared = stored("ann", new Tenant("ash"));

        assertThat(context.findConflict(prepared, stored("bob", new Tenant("ash"))))
                .contains("the user");
        assertThat(context.findConflict(prepared, stored("ann", new Tenant("birch"))))
                .contains("the context value 'tenant'");
    }

    @Test
    void theMdcAnAnonymousUserAMissingValueAndTheOrderOfASetAreNoConflict() {
        MDC.put("request", "r1");
        String prepared = stored("ann", new LinkedHashSet<>(List.of("a", "b")));
        MDC.put("request", "r2");
        REGION.set("north");
        String submitter = stored("anonymous", new LinkedHashSet<>(List.of("b", "a")));

        assertThat(context.findConflict(prepared, submitter)).isEmpty();
        assertThat(context.findConflict(submitter, prepared)).isEmpty();
        assertThat(context.findConflict(prepared, "")).isEmpty();
    }

    @Test
    void onlyAUserWhoHasLoggedInIsNamed() {
        assertThat(context.namedUser(stored("ann", "ash"))).contains("ann");
        assertThat(context.namedUser(stored("anonymous", "ash"))).isEmpty();
        assertThat(context.namedUser(stored(null, "ash"))).isEmpty();
        assertThat(context.namedUser("\tinvalid")).isEmpty();
    }

    @Test
    void theValuesAloneHaveOneTextWithoutTheUserAndTheMdc() {
        logIn("ann");
        MDC.put("request", "r1");
        assertThat(context.captureValues("work")).isEmpty();

        Map<String, String> tenant = new LinkedHashMap<>(Map.of("plan", "gold"));
        tenant.put("id", "ash");
        TENANT.set(tenant);
        REGION.set("north");

        assertThat(context.captureValues("work")).isEqualTo("""
                {"region":"north","tenant":{"id":"ash","plan":"gold"}}""");
    }

    @Test
    void anUnreadableValueIsFoundWithoutSettingIt() {
        String captured = stored("ann", new Tenant("ash"));

        assertThat(context.findUnreadable(WORK, captured)).isEmpty();
        assertThat(TENANT.get()).isNull();
        assertThat(contextThatAllows().findUnreadable(WORK, captured).orElseThrow())
                .startsWith("the context value 'tenant' cannot be read: ")
                .contains(Tenant.class.getName());
        assertThat(context.findUnreadable(WORK, "no JSON")).isPresent();
    }

    @Test
    void anAccessorThatThrowsFailsATaskButNotAFailureHandler() {
        REGION.set("north");
        String captured = stored("ann", "ash");
        RuntimeException unknown = new IllegalArgumentException("unknown tenant");
        registry.registerThreadLocalAccessor(
                "tenant",
                TENANT::get,
                tenant -> {
                    throw unknown;
                },
                TENANT::remove);

        assertThatExceptionOfType(HaException.class)
                .isThrownBy(() -> context.restoreFromStore(WORK, captured))
                .withMessageContaining("'tenant'")
                .withCause(unknown);
        context.clear();
        context.restoreFromStore(HANDLER, captured);
        assertThat(describeThread()).isEqualTo("ann of null in north for null");
    }

    @Test
    void aKeyWithoutAnAccessorMakesATaskUnreadableButNotAFailureHandler() {
        String captured = "{\"removed\":\"x\",\"tenant\":\"ash\"}";

        assertThat(context.findUnreadable(WORK, captured).orElseThrow())
                .contains("no ThreadLocalAccessor for the context value 'removed'", "on all nodes");
        assertThat(context.findUnreadable(HANDLER, captured)).isEmpty();
        context.restoreFromStore(HANDLER, captured);
        assertThat(TENANT.get()).isEqualTo("ash");
    }

    @Test
    void theMdcAndTheKeysOfFrameworksNeedNoAccessorAndAreNoConflict() {
        registry.removeThreadLocalAccessor(Slf4jThreadLocalAccessor.KEY);
        String captured = """
                {"cp.slf4j":{"id":"1"},"org.springframework.Holder.KEY":"1","interface io.grpc.Call":"1"}""";

        assertThat(context.findUnreadable(WORK, captured)).isEmpty();
        assertThat(context.findConflict(captured, captured.replace('1', '2'))).isEmpty();
    }

    @Test
    void aNodeWithoutSpringSecurityIgnoresTheUser() {
        CallerContext bare =
                new PropagatedContext(List.of(), List::of, List.of(), getClass().getClassLoader());

        assertThat(bare.findUnreadable(WORK, stored("ann", null))).isEmpty();
        assertThat(bare.findUnreadable(WORK, stored("ann", "ash")).orElseThrow())
                .contains("'tenant'");
    }

    /** Has no {@code equals}. */
    static class Shop {

        final String id;
        String note;

        Shop(String id) {
            this.id = id;
        }
    }

    @Test
    void aValueWithoutEqualsIsComparedByItsStateAlsoAfterAChangeOfItsClass() {
        String ash = stored(null, new Shop("ash"));
        String olderAsh = ash.replace("note", "removed");

        assertThat(olderAsh).isNotEqualTo(ash);
        assertThat(context.findConflict(ash, stored("ann", new Shop("ash")))).isEmpty();
        assertThat(context.findConflict(ash, olderAsh)).isEmpty();
        assertThat(context.findConflict(olderAsh, stored(null, new Shop("birch"))))
                .isPresent();
    }

    @Test
    void aFailureHandlerAndAFrameworkNeedNoReadableValue() {
        assertThat(context.findUnreadable(HANDLER, "{\"tenant\":[]}")).isEmpty();
        assertThat(context.findUnreadable(WORK, "{\"cp.slf4j\":[]}")).isEmpty();
        assertThat(context.findUnreadable(WORK, stored("ann", null))).isEmpty();
    }
}
