package org.hatask.internal.codec.initial;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.internal.codec.format.JdkClasses;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Analyzes a constructor, a static method or the static initializer of a class, together with the methods that it calls on
 * {@code this}. Other calls get an analysis of their own, which only decides whether the call is pure. Used by one thread.
 */
final class ClassAnalysis implements Opcodes {

    private enum Goal {
        INSTANCE_FIELDS,
        STATIC_FIELDS,
        /** The analysis follows no further calls once the code has proved impure. */
        PURITY
    }

    private final Class<?> type;
    private final Goal goal;

    /** The methods that are being analyzed, so that a recursion ends. Shared with the nested analyses. */
    private final Set<String> open;

    /** The results of the static initializers. Shared with the nested analyses. */
    private final Map<Class<?>, Map<Field, Operand>> staticFields;

    private boolean isPure = true;

    /** The fields that have got a value that is neither null nor taken from an argument. */
    private final Set<Field> initialized = new HashSet<>();

    /** The arguments that no field holds yet. */
    private final Set<Operand> unassigned = new HashSet<>();

    /** Whether the current statement has read an argument, which an initializer in Java cannot do. */
    private boolean usesArgument;

    /** The value that a constructor leaves in a field. Code that cannot be analyzed counts as an initializer. */
    record Construction(boolean hasArguments, Operand value, boolean hasInitializer) {}

    private ClassAnalysis(Class<?> type, Goal goal, @Nullable ClassAnalysis outer) {
        this.type = type;
        this.goal = goal;
        this.open = outer == null ? new HashSet<>() : outer.open;
        this.staticFields = outer == null ? new HashMap<>() : outer.staticFields;
    }

    static Construction construct(Constructor<?> constructor, Field field) {
        ClassAnalysis analysis = new ClassAnalysis(constructor.getDeclaringClass(), Goal.INSTANCE_FIELDS, null);
        List<Operand> arguments = analysis.argumentsFor(constructor);
        arguments.addFirst(Operand.THIS);
        String descriptor = Type.getConstructorDescriptor(constructor);
        Frame exit = analysis.follow(analysis.type, "<init>", descriptor, arguments, Map.of(field, Operand.UNASSIGNED));
        Operand value = exit == null ? Operand.UNKNOWN : exit.fields().getOrDefault(field, Operand.UNKNOWN);
        return new Construction(arguments.size() > 1, value, exit == null || analysis.initialized.contains(field));
    }

    /** Returns whether a {@code $default} method of Kotlin has another default than null for its parameter with this index. */
    static boolean replacesArgument(Method method, int index) {
        ClassAnalysis analysis = new ClassAnalysis(method.getDeclaringClass(), Goal.PURITY, null);
        List<Operand> passed = analysis.argumentsFor(method);
        Frame exit =
                analysis.follow(analysis.type, method.getName(), Type.getMethodDescriptor(method), passed, Map.of());
        List<Type> before = List.of(Type.getArgumentTypes(method)).subList(0, index);
        int slot = before.stream().mapToInt(Type::getSize).sum();
        Operand value = exit == null ? Operand.UNKNOWN : exit.variables().getOrDefault(slot, Operand.UNKNOWN);
        return passed.indexOf(value) != index && !value.isNull();
    }

    /** Returns unknown arguments. Kotlin's synthetic code has masks before its last parameter, which select all defaults here. */
    private List<Operand> argumentsFor(Executable code) {
        List<Operand> arguments = new ArrayList<>();
        Stream.generate(this::newArgument).limit(code.getParameterCount()).forEach(arguments::add);
        int last = arguments.size() - 1;
        if (code.isSynthetic() && last > 0 && code.getParameterTypes()[last - 1] == int.class) {
            Collections.fill(arguments.subList(last - Math.ceilDiv(last, Integer.SIZE + 1), last), Operand.of(-1));
        }
        return arguments;
    }

    private Operand newArgument() {
        Operand argument = new Operand();
        unassigned.add(argument);
        return argument;
    }

    static void readClassFile(Class<?> type, ClassVisitor visitor) throws IOException {
        try (InputStream file = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
            new ClassReader(file).accept(visitor, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        }
    }

    /** Returns the values when the method returns, or null if the method cannot be analyzed. */
    private @Nullable Frame follow(
            Class<?> owner, String name, String descriptor, List<Operand> arguments, Map<Field, Operand> fields) {
        String key = owner.getName() + "." + name + descriptor;
        if (!open.add(key)) {
            return null;
        }
        Frame start = new Frame(fields);
        Type[] parameters = Type.getArgumentTypes(descriptor);
        int receivers = arguments.size() - parameters.length;
        for (int i = 0, slot = 0; i < arguments.size(); i++) {
            start.variables().put(slot, arguments.get(i));
            slot += i < receivers ? 1 : parameters[i - receivers].getSize();
        }
        MethodAnalysis method = new MethodAnalysis(this, start);
        ClassVisitor finder = new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public @Nullable MethodVisitor visitMethod(
                    int access, String found, String foundDescriptor, String generics, String[] exceptions) {
                return found.equals(name) && foundDescriptor.equals(descriptor) ? method : null;
            }
        };
        try {
            readClassFile(owner, finder);
            return method.exit();
        } catch (IOException e) {
            // A generated class has no file.
            return null;
        } finally {
            open.remove(key);
        }
    }

    /** Records code that the analysis does not follow, and that may keep or change the operands. */
    void recordUnknownCode(Frame frame, List<Operand> operands) {
        isPure = false;
        operands.forEach(Operand::escape);
        if (operands.contains(Operand.THIS)) {
            frame.fields().keySet().removeIf(field -> !Modifier.isFinal(field.getModifiers()));
        }
    }

    @SuppressWarnings("ReferenceEquality") // An operand stands for one object.
    Operand recordLoad(Operand variable) {
        usesArgument |= variable != Operand.THIS && !variable.isConstant();
        return variable;
    }

    boolean isPure() {
        return isPure;
    }

    void resetPurity(boolean wasPure) {
        isPure = wasPure;
    }

    Operand classConstant(Type name) {
        try {
            return Operand.of(load(name));
        } catch (ClassNotFoundException | LinkageError e) {
            return Operand.UNKNOWN;
        }
    }

    private Class<?> load(Type name) throws ClassNotFoundException {
        return ClassUtils.forName(name.getClassName(), type.getClassLoader());
    }

    @SuppressWarnings("ReferenceEquality") // An operand stands for one object.
    void accessField(Frame frame, int opcode, String owner, String name) {
        Operand value = opcode == PUTFIELD || opcode == PUTSTATIC ? frame.pop() : Operand.UNKNOWN;
        boolean isOfThis = (opcode == GETFIELD || opcode == PUTFIELD) && frame.pop() == Operand.THIS;
        Field field = findField(owner, name);
        Operand read = Operand.UNKNOWN;
        if (field == null) {
            recordUnknownCode(frame, List.of(value));
        } else if (opcode == GETSTATIC) {
            read = readStatic(field, frame);
        } else if (opcode == GETFIELD) {
            // The other field has its stored value, and not its initial one.
            frame.fields().getOrDefault(field, Operand.UNKNOWN).escape();
            isPure &= isOfThis;
        } else if (isOfThis || (opcode == PUTSTATIC && goal == Goal.STATIC_FIELDS)) {
            frame.fields().put(field, value);
            // An initializer in Kotlin can use the arguments, so only the argument itself is none.
            boolean isKotlin = KotlinDetector.isKotlinType(field.getDeclaringClass());
            if (!(isKotlin ? unassigned.remove(value) : usesArgument) && !value.isNull()) {
                initialized.add(field);
            }
            usesArgument = false;
        } else {
            frame.fields().remove(field);
            recordUnknownCode(frame, List.of(value));
        }
        if (opcode == GETFIELD || opcode == GETSTATIC) {
            frame.push(read);
        }
    }

    private @Nullable Field findField(String owner, String name) {
        try {
            return ReflectionUtils.findField(load(Type.getObjectType(owner)), name);
        } catch (ClassNotFoundException | IllegalStateException | LinkageError e) {
            return null;
        }
    }

    private Operand readStatic(Field field, Frame frame) {
        if (goal == Goal.STATIC_FIELDS && field.getDeclaringClass() == type && !field.isEnumConstant()) {
            return frame.fields().getOrDefault(field, Operand.UNKNOWN);
        }
        try {
            if (Modifier.isFinal(field.getModifiers()) && isConstant(field) && field.trySetAccessible()) {
                return Operand.of(field.get(null));
            }
        } catch (IllegalAccessException | LinkageError e) {
            // The class cannot be initialized, so its field has no value.
        }
        isPure = false;
        return Operand.UNKNOWN;
    }

    private boolean isConstant(Field field) {
        Class<?> owner = field.getDeclaringClass();
        if (field.isEnumConstant() || JdkClasses.isJdkClass(owner)) {
            return field.isEnumConstant() || JdkConstants.hasConstants(owner);
        }
        Map<Field, Operand> assigned = staticFields.get(owner);
        if (assigned == null) {
            ClassAnalysis nested = new ClassAnalysis(owner, Goal.STATIC_FIELDS, this);
            Frame exit = nested.follow(owner, "<clinit>", "()V", List.of(), Map.of());
            assigned = exit == null ? Map.of() : exit.fields();
            staticFields.put(owner, assigned);
        }
        Object value = assigned.getOrDefault(field, Operand.UNKNOWN).sample();
        return value != null && !JdkConstants.isModifiable(value);
    }

    @SuppressWarnings("ReferenceEquality") // An operand stands for one object.
    void call(Frame frame, int opcode, String owner, String name, String descriptor) {
        List<Operand> operands = frame.pop(Type.getArgumentTypes(descriptor).length + (opcode == INVOKESTATIC ? 0 : 1));
        boolean isOnThis = opcode != INVOKESTATIC && operands.get(0) == Operand.THIS;
        Operand result = null;
        if (isPure || goal != Goal.PURITY) {
            try {
                Executable code = find(load(Type.getObjectType(owner)), name, descriptor);
                if (isOnThis && opcode != INVOKESPECIAL && !Modifier.isPrivate(code.getModifiers())) {
                    code = find(type, name, descriptor);
                }
                result = isOnThis
                        ? callOnThis(frame, code, name, descriptor, operands)
                        : evaluate(code, name, descriptor, operands);
            } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
                // The call is treated like any other that has no constant result.
            }
        }
        if (result == null) {
            recordUnknownCode(frame, operands);
        }
        if (!descriptor.endsWith(")V")) {
            frame.push(result == null ? Operand.UNKNOWN : result);
        }
    }

    private Executable find(Class<?> owner, String name, String descriptor) throws NoSuchMethodException {
        Class<?>[] parameters = MethodType.fromMethodDescriptorString(descriptor, type.getClassLoader())
                .parameterArray();
        Executable code = name.equals("<init>")
                ? owner.getDeclaredConstructor(parameters)
                : ReflectionUtils.findMethod(owner, name, parameters);
        if (code == null) {
            throw new NoSuchMethodException(name);
        }
        return code;
    }

    /** Applies a method or another constructor to the fields, and returns its result. Returns null if the code is unknown. */
    @SuppressWarnings("ReferenceEquality") // An operand stands for one object.
    private @Nullable Operand callOnThis(
            Frame frame, Executable code, String name, String descriptor, List<Operand> operands) {
        usesArgument &= code instanceof Method;
        if (JdkClasses.isJdkClass(code.getDeclaringClass())) {
            if (!JdkConstants.isPure(code)) {
                recordUnknownCode(frame, operands.subList(1, operands.size()));
            }
            // This code sets no field of the subclass.
            return code instanceof Constructor || name.equals("getClass") ? Operand.UNKNOWN : null;
        }
        if (code instanceof Constructor && open.stream().noneMatch(key -> key.endsWith("ConstructorMarker;)V"))) {
            // Outside Kotlin's code for defaults, a value that one constructor computes for another is an argument.
            operands.replaceAll(each -> each == Operand.UNKNOWN ? newArgument() : each);
        }
        Frame exit = follow(code.getDeclaringClass(), name, descriptor, operands, frame.fields());
        usesArgument &= code instanceof Method;
        if (exit == null) {
            return null;
        }
        frame.fields().clear();
        frame.fields().putAll(exit.fields());
        return exit.pop();
    }

    /** Runs a call whose arguments are constants and whose code is pure. Returns null for any other call. */
    @SuppressWarnings("ReferenceEquality") // An operand stands for one object.
    private @Nullable Operand evaluate(Executable code, String name, String descriptor, List<Operand> operands)
            throws ReflectiveOperationException {
        boolean isNew = code instanceof Constructor;
        Operand result = isNew ? operands.get(0) : new Operand();
        List<Operand> arguments = operands.subList(isNew ? 1 : 0, operands.size());
        if (result == Operand.UNKNOWN || !arguments.stream().allMatch(Operand::isConstant)) {
            return null;
        }
        Class<?> owner = code.getDeclaringClass();
        boolean hasReceiver = code instanceof Method && !Modifier.isStatic(code.getModifiers());
        if (JdkClasses.isJdkClass(owner)) {
            if (!JdkConstants.isPure(code) || (hasReceiver && !arguments.get(0).isImmutable())) {
                return null;
            }
        } else {
            List<Operand> passed = new ArrayList<>(operands);
            if (isNew) {
                passed.set(0, Operand.THIS);
            }
            ClassAnalysis nested = new ClassAnalysis(owner, Goal.PURITY, this);
            if (hasReceiver || nested.follow(owner, name, descriptor, passed, Map.of()) == null || !nested.isPure) {
                return null;
            }
        }
        result.define(code, arguments);
        return result;
    }
}
