package org.hatask.internal.context;

import java.security.Principal;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.hatask.HaTaskRejectedException;
import org.hatask.TaskContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.spi.TaskUserResolver;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Adds the caller's Spring Security user to another {@link CallerContext}. The captured text is that of the other
 * context, followed by a tab and the user if there is one. Thread-safe.
 */
public final class UserContext implements CallerContext {

    /** The holder of MODE_GLOBAL. The class is not public, and Spring Security has no method that returns the mode. */
    private static final String GLOBAL_HOLDER =
            "org.springframework.security.core.context.GlobalSecurityContextHolderStrategy";

    private final CallerContext others;
    private final AuthenticationCodec codec;

    /** The application's holder, which is used in addition to the static holder. */
    private final Supplier<Optional<SecurityContextHolderStrategy>> strategyBean;

    private final ObjectProvider<TaskUserResolver> resolverBean;
    private final boolean enabled;

    /** The user of the {@code Mono} whose call the current thread is dispatching. */
    private final ScopedValue<Optional<Authentication>> subscriber = ScopedValue.newInstance();

    /**
     * @param beans the application's beans, which are looked up at their first use
     * @param enabled whether users are propagated; if not, a user that another node has sent or stored is ignored
     */
    public UserContext(CallerContext others, AuthenticationCodec codec, BeanFactory beans, boolean enabled) {
        this.others = others;
        this.codec = codec;
        var strategy = beans.getBeanProvider(SecurityContextHolderStrategy.class);
        this.strategyBean = SingletonSupplier.of(() -> Optional.ofNullable(strategy.getIfUnique()));
        this.resolverBean = beans.getBeanProvider(TaskUserResolver.class);
        this.enabled = enabled;
    }

    /** Returns the name that a user declares. {@link Authentication#getName} may instead print all fields of the principal. */
    public static String displayName(Principal user) {
        return user instanceof Authentication login ? UserSummary.of(login).displayName() : user.getName();
    }

    /** Returns whether Spring Security has put this user in place of a missing login. */
    public static boolean isAnonymous(Principal user) {
        return user instanceof AnonymousAuthenticationToken;
    }

    @Override
    public String capture(String taskName) {
        return addUser(others.capture(taskName), user -> codec.write(taskName, user));
    }

    @Override
    public String captureForStore(String taskName) {
        return addUser(others.captureForStore(taskName), user -> codec.writeSummary(taskName, user));
    }

    @Override
    public String captureValues(String taskName) {
        return others.captureValues(taskName);
    }

    @Override
    public String registeredValues(String captured) {
        return others.registeredValues(captured);
    }

    @Override
    public String merge(String taskName, String prepared, String submitter) {
        if (prepared.equals(submitter)) {
            return prepared;
        }
        boolean keepsUser = loggedInUser(prepared).isPresent() || submitter.indexOf('\t') < 0;
        String withUser = keepsUser ? prepared : submitter;
        return others.merge(taskName, valuesOf(prepared), valuesOf(submitter))
                + withUser.substring(valuesOf(withUser).length());
    }

    @Override
    public Optional<String> findConflict(String prepared, String submitter) {
        if (prepared.equals(submitter)) {
            return Optional.empty();
        }
        Optional<String> first = loggedInUser(prepared).map(UserSummary::name);
        Optional<String> second = loggedInUser(submitter).map(UserSummary::name);
        return first.isPresent() && second.isPresent() && !first.equals(second)
                ? Optional.of("the user")
                : findValueConflict(prepared, submitter);
    }

    @Override
    public Optional<String> findValueConflict(String first, String second) {
        return others.findConflict(valuesOf(first), valuesOf(second));
    }

    @Override
    public Optional<String> findUnreadable(TaskDefinition task, String captured) {
        return others.findUnreadable(task, valuesOf(captured));
    }

    @Override
    public Optional<String> namedUser(String captured) {
        return loggedInUser(captured).map(UserSummary::name).filter(name -> !name.isEmpty());
    }

    /** Returns the text of the other context. */
    private static String valuesOf(String captured) {
        int tab = captured.indexOf('\t');
        return tab < 0 ? captured : captured.substring(0, tab);
    }

    private Optional<UserSummary> loggedInUser(String stored) {
        try {
            return userLineOf(stored).map(line -> codec.readSummary("", line)).filter(UserSummary::hasLoggedIn);
        } catch (HaTaskRejectedException e) {
            return Optional.empty();
        }
    }

    private String addUser(String values, Function<Authentication, String> writer) {
        Authentication user = callingUser();
        return user == null ? values : values + "\t" + writer.apply(user);
    }

    private @Nullable Authentication callingUser() {
        return subscriber.isBound() ? subscriber.get().orElse(null) : currentUser();
    }

    private @Nullable Authentication currentUser() {
        if (!enabled) {
            return null;
        }
        Authentication user = strategyBean.get().map(UserContext::userOf).orElse(null);
        return user != null ? user : userOf(SecurityContextHolder.getContextHolderStrategy());
    }

    private static @Nullable Authentication userOf(SecurityContextHolderStrategy holder) {
        return isGlobal(holder) ? null : holder.getContext().getAuthentication();
    }

    /** With Spring Security's MODE_GLOBAL the user belongs to the whole process, and no task may replace that user. */
    private static boolean isGlobal(SecurityContextHolderStrategy holder) {
        return holder.getClass().getName().equals(GLOBAL_HOLDER);
    }

    @Override
    public void restore(String captured) {
        String task = TaskContext.find().map(TaskContext::task).orElse("unknown");
        others.restore(valuesOf(captured));
        userLineOf(captured).ifPresent(line -> setUser(codec.read(task, line)));
    }

    @Override
    public void restoreFromStore(TaskDefinition task, String captured) {
        others.restoreFromStore(task, valuesOf(captured));
        userLineOf(captured).ifPresent(line -> setUser(resolve(task, codec.readSummary(task.name(), line))));
    }

    @Override
    public Bindings readBindings(String captured, boolean required) {
        return others.readBindings(valuesOf(captured), required);
    }

    @Override
    public Bindings captureBindings() {
        return others.captureBindings();
    }

    @Override
    public Optional<String> userName(String captured) {
        int tab = captured.indexOf('\t');
        try {
            return tab < 0
                    ? Optional.empty()
                    : Optional.of(
                            codec.readSummary("", captured.substring(tab + 1)).displayName());
        } catch (HaTaskRejectedException e) {
            return Optional.of("(invalid)");
        }
    }

    /** Returns the serialized user if there is one to restore. */
    private Optional<String> userLineOf(String captured) {
        int tab = captured.indexOf('\t');
        return tab >= 0 && enabled ? Optional.of(captured.substring(tab + 1)) : Optional.empty();
    }

    private @Nullable Authentication resolve(TaskDefinition task, UserSummary summary) {
        TaskUserResolver resolver = resolverBean.getIfAvailable();
        try {
            return resolver == null ? summary.toAuthentication() : summary.resolveWith(resolver, task.name());
        } catch (AccessDeniedException e) {
            if (CallerContext.isFailureHandler(task)) {
                return null;
            }
            throw e;
        }
    }

    /** Sets the user of the current thread. Null removes the user. */
    private void setUser(@Nullable Authentication user) {
        setUser(SecurityContextHolder.getContextHolderStrategy(), user);
        strategyBean.get().ifPresent(holder -> setUser(holder, user));
    }

    private static void setUser(SecurityContextHolderStrategy holder, @Nullable Authentication user) {
        if (isGlobal(holder)) {
            return;
        }
        if (user == null) {
            holder.clearContext();
        } else {
            SecurityContext context = holder.createEmptyContext();
            context.setAuthentication(user);
            holder.setContext(context);
        }
    }

    @Override
    public void clear() {
        setUser(null);
        others.clear();
    }

    @Override
    public Mono<?> deferCall(Function<ContextView, Mono<?>> call) {
        if (!enabled) {
            return others.deferCall(call);
        }
        // A servlet application has the user on the thread that calls the method, and may subscribe on another thread.
        Mono<?> asCaller = others.deferCall(callAs(currentUser(), call));
        Function<ContextView, Mono<?>> bound = captureBindings().asFallback(call);
        return ReactiveSecurityContextHolder.getContext()
                .mapNotNull(SecurityContext::getAuthentication)
                .<Mono<?>>map(user -> Mono.deferContextual(callAs(user, bound)))
                .defaultIfEmpty(asCaller)
                .flatMap(chosen -> chosen);
    }

    private Function<ContextView, Mono<?>> callAs(@Nullable Authentication user, Function<ContextView, Mono<?>> call) {
        return context ->
                ScopedValue.where(subscriber, Optional.ofNullable(user)).call(() -> call.apply(context));
    }

    /** Passes on the user itself and not a copy, because the callback is the caller's own code. */
    @Override
    public Runnable captureForCompletion(@Nullable String captured) {
        Authentication user = callingUser();
        Runnable restoreOthers = others.captureForCompletion(captured == null ? null : valuesOf(captured));
        return () -> {
            setUser(user);
            restoreOthers.run();
        };
    }

    @Override
    public @Nullable CallbackContext captureForCallback(boolean hasUser) {
        Authentication user = currentUser();
        CallbackContext values = others.captureForCallback(user != null);
        if (values == null) {
            return user == null ? null : callback -> runAs(user, () -> callback.accept(null));
        }
        // The user comes last, because an accessor of the application may also manage the security context.
        return enabled ? callback -> values.run(failure -> runAs(user, () -> callback.accept(failure))) : values;
    }

    private void runAs(@Nullable Authentication user, Runnable callback) {
        SecurityContextHolderStrategy shared = SecurityContextHolder.getContextHolderStrategy();
        SecurityContextHolderStrategy own = strategyBean.get().orElse(shared);
        runAs(shared, user, own == shared ? callback : () -> runAs(own, user, callback));
    }

    private static void runAs(SecurityContextHolderStrategy holder, @Nullable Authentication user, Runnable callback) {
        if (isGlobal(holder)) {
            callback.run();
            return;
        }
        SecurityContext previous = holder.getContext();
        setUser(holder, user);
        try {
            callback.run();
        } finally {
            if (previous.getAuthentication() == null) {
                holder.clearContext();
            } else {
                holder.setContext(previous);
            }
        }
    }

    @Override
    public Context reactorContext() {
        Authentication user = currentUser();
        return user == null ? Context.empty() : ReactiveSecurityContextHolder.withAuthentication(user);
    }
}
