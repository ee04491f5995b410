package org.hatask.internal.definition;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/**
 * Finds the calls of methods in the bytecode of a class.
 *
 * <p>A call on {@code this} and a call on an injected proxy are the same instruction. To distinguish them, an instance follows the
 * operand stack of one method, and marks the slots that hold {@code this}. In a static method, the first parameter takes that place, because
 * Kotlin compiles lambdas and default arguments to such methods. In an inner class, the enclosing instance takes that place.
 */
final class MethodCalls extends MethodVisitor implements Opcodes {

    /**
     * @param callerSignature the name and the descriptor of the calling method
     * @param owner the declared type of the called object, in the notation of class files
     * @param signature the name and the descriptor of the called method
     * @param isVirtual whether an override can receive the call, unlike a call of a static method or on {@code super}
     */
    record Call(String callerSignature, String owner, String signature, boolean onThis, boolean isVirtual) {

        /** Returns the name of the calling method. The compiler turns a lambda in the method m into a method such as lambda$m$0. */
        String caller() {
            return callerSignature.replaceFirst("^(?:lambda\\$(\\w+)\\$|([^(]+)).*", "$1$2");
        }
    }

    private final Class<?> type;
    private final String caller;
    private final Set<Call> calls;

    /** The inner classes that have been read for the calling method. */
    private final Set<String> readClasses;

    /** The start of the name of the field that holds the enclosing instance; null outside an inner class. */
    private final @Nullable String enclosingField;

    private final BitSet slotsWithThis = new BitSet();
    private int depth;

    private MethodCalls(
            Class<?> type, String caller, Set<Call> calls, Set<String> readClasses, @Nullable String enclosingField) {
        super(SpringAsmInfo.ASM_VERSION);
        this.type = type;
        this.caller = caller;
        this.calls = calls;
        this.readClasses = readClasses;
        this.enclosingField = enclosingField;
    }

    /**
     * Returns the calls and method references in the methods and lambdas of the class. The calls of an inner class on its enclosing instance
     * count as those of the method that creates the inner object.
     *
     * @throws UncheckedIOException if a class file cannot be read
     */
    static Set<Call> in(Class<?> type) {
        Set<Call> calls = new LinkedHashSet<>();
        read(type, Type.getInternalName(type), method -> new MethodCalls(type, method, calls, new HashSet<>(), null));
        return calls;
    }

    private static void read(Class<?> type, String className, Function<String, MethodVisitor> visitorOfSignature) {
        ClassVisitor methods = new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public MethodVisitor visitMethod(
                    int access, String name, String descriptor, String generics, String[] exceptions) {
                return visitorOfSignature.apply(name + descriptor);
            }
        };
        try (InputStream file = type.getResourceAsStream("/" + className + ClassUtils.CLASS_FILE_SUFFIX)) {
            new ClassReader(file).accept(methods, ClassReader.SKIP_DEBUG);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void add(String owner, String signature, boolean onThis, boolean isVirtual) {
        // The continuation of a suspend function is an inner class that calls the function again.
        if (enclosingField == null || (onThis && !signature.equals(caller))) {
            calls.add(new Call(caller, owner, signature, onThis, isVirtual));
        }
    }

    private void push(int slots) {
        depth += slots;
        slotsWithThis.clear(depth, Integer.MAX_VALUE);
    }

    /** Removes slots, and returns whether the lowest of them held {@code this}. */
    private boolean pop(int slots) {
        boolean wasThis = slotsWithThis.get(depth - slots);
        push(-slots);
        return wasThis;
    }

    /** Replaces the operands of a call with its result, and returns whether the first operand was {@code this}. */
    private boolean invoke(String descriptor, int receiverSlots) {
        int argumentSlots = Arrays.stream(Type.getArgumentTypes(descriptor))
                .mapToInt(Type::getSize)
                .sum();
        boolean onThis = pop(receiverSlots + argumentSlots);
        push(Type.getReturnType(descriptor).getSize());
        return onThis;
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        // Kotlin compiles this::method to a class that keeps the argument of its constructor in the field "receiver".
        boolean bindsThis = descriptor.equals("(Ljava/lang/Object;)V") && slotsWithThis.get(depth - 1);
        boolean onThis = invoke(descriptor, opcode == INVOKESTATIC ? 0 : 1);
        add(owner, name + descriptor, onThis, opcode == INVOKEVIRTUAL || opcode == INVOKEINTERFACE);
        if (name.equals("<init>") && owner.startsWith(Type.getInternalName(type) + "$") && readClasses.add(owner)) {
            String field = bindsThis ? "receiver" : "this$";
            read(type, owner, method -> new MethodCalls(type, caller, calls, readClasses, field));
        }
    }

    @Override
    public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
        boolean onThis = invoke(descriptor, 0);
        if (arguments.length > 1 && arguments[1] instanceof Handle method) {
            boolean isVirtual = method.getTag() == H_INVOKEVIRTUAL || method.getTag() == H_INVOKEINTERFACE;
            add(method.getOwner(), method.getName() + method.getDesc(), onThis, isVirtual);
        }
    }

    /** Restores the depth at the target of a jump or a switch. */
    @Override
    public void visitFrame(int kind, int localCount, Object[] locals, int stackCount, Object[] stack) {
        int slots = Arrays.stream(stack, 0, stackCount)
                .mapToInt(value -> LONG.equals(value) || DOUBLE.equals(value) ? 2 : 1)
                .sum();
        push(slots - depth);
    }

    @Override
    public void visitVarInsn(int opcode, int variable) {
        slotsWithThis.set(depth, opcode == ALOAD && variable == 0 && enclosingField == null);
        visitInsn(opcode);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        int size = Type.getType(descriptor).getSize();
        pop(opcode == GETFIELD || opcode == PUTFIELD ? 1 : 0);
        push(opcode == GETFIELD || opcode == GETSTATIC ? size : -size);
        if (enclosingField != null
                && opcode == GETFIELD
                && name.startsWith(enclosingField)
                && (name.equals("receiver") || descriptor.equals(Type.getDescriptor(type)))) {
            slotsWithThis.set(depth - 1);
        }
    }

    @Override
    public void visitLdcInsn(Object value) {
        push(value instanceof Long || value instanceof Double ? 2 : 1);
    }

    @Override
    public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
        push(1 - dimensions);
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
        visitInsn(opcode);
    }

    @Override
    public void visitTypeInsn(int opcode, String className) {
        visitInsn(opcode);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
        visitInsn(opcode);
    }

    /** Changes the depth as chapter 6.5 of the JVM specification defines. */
    @Override
    public void visitInsn(int opcode) {
        switch (opcode) {
            case LCONST_0, LCONST_1, DCONST_0, DCONST_1, LLOAD, DLOAD, DUP2, DUP2_X1, DUP2_X2 -> push(2);
            case ICONST_M1, ICONST_0, ICONST_1, ICONST_2, ICONST_3, ICONST_4, ICONST_5, BIPUSH, SIPUSH -> push(1);
            case ACONST_NULL, FCONST_0, FCONST_1, FCONST_2, ILOAD, FLOAD, ALOAD, NEW -> push(1);
            case DUP, DUP_X1, DUP_X2, I2L, I2D, F2L, F2D -> push(1);
            case INEG, LNEG, FNEG, DNEG, I2F, L2D, F2I, D2L, I2B, I2C, I2S, CHECKCAST, INSTANCEOF -> {}
            case NOP, SWAP, GOTO, RETURN, LALOAD, DALOAD, NEWARRAY, ANEWARRAY, ARRAYLENGTH -> {}
            case LADD, LSUB, LMUL, LDIV, LREM, LAND, LOR, LXOR, DADD, DSUB, DMUL, DDIV, DREM -> pop(2);
            case IF_ICMPEQ, IF_ICMPNE, IF_ICMPLT, IF_ICMPGE, IF_ICMPGT, IF_ICMPLE, IF_ACMPEQ, IF_ACMPNE -> pop(2);
            case POP2, LSTORE, DSTORE, LRETURN, DRETURN -> pop(2);
            case IASTORE, FASTORE, AASTORE, BASTORE, CASTORE, SASTORE, LCMP, DCMPL, DCMPG -> pop(3);
            case LASTORE, DASTORE -> pop(4);
            default -> pop(1);
        }
    }
}
