package org.hatask.internal.definition;

import java.io.UncheckedIOException;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.springframework.asm.Type;

/**
 * Recognizes, on the stack of any thread, the lambdas and method references that only one method can have created. Immutable.
 *
 * <p>The JVM names the hidden class of a lambda after the class that contains the lambda. The next frame shows the target of the lambda,
 * and the bytecode shows which methods of that class refer to this target.
 */
public final class OwnLambdas {

    private final String hiddenClassPrefix;

    /** The names and descriptors of the methods that the class calls only during the given method. */
    private final Set<String> targets = new HashSet<>();

    public OwnLambdas(Method method) {
        Class<?> type = method.getDeclaringClass();
        hiddenClassPrefix = type.getName() + "$$Lambda";
        Set<MethodCalls.Call> calls = callsIn(type);
        Set<String> privateMethods = Stream.of(type.getDeclaredMethods())
                .filter(each -> Modifier.isPrivate(each.getModifiers()))
                .map(OwnLambdas::signatureOf)
                .collect(Collectors.toSet());
        Set<String> ownCode = new HashSet<>(Set.of(signatureOf(method)));
        do {
            calls.forEach(call -> targets.add(call.signature()));
            calls.stream()
                    .filter(call -> !ownCode.contains(call.callerSignature()))
                    .forEach(call -> targets.remove(call.signature()));
        } while (ownCode.addAll(
                targets.stream().filter(privateMethods::contains).toList()));
    }

    private static Set<MethodCalls.Call> callsIn(Class<?> type) {
        try {
            return MethodCalls.in(type);
        } catch (UncheckedIOException | IllegalArgumentException e) {
            LoggerFactory.getLogger(OwnLambdas.class).debug("Could not read the bytecode of {}", type, e);
            return Set.of();
        }
    }

    private static String signatureOf(Method method) {
        return method.getName() + Type.getMethodDescriptor(method);
    }

    /**
     * Returns whether the frames run one of the lambdas.
     *
     * @param frames includes the hidden frames, and starts with the innermost
     */
    public boolean appearIn(List<StackFrame> frames) {
        for (int i = 1; i < frames.size(); i++) {
            StackFrame target = frames.get(i - 1);
            if (frames.get(i).getClassName().startsWith(hiddenClassPrefix)
                    && targets.contains(target.getMethodName() + target.getDescriptor())) {
                return true;
            }
        }
        return false;
    }
}
