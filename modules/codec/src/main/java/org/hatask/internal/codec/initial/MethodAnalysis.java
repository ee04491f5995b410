package org.hatask.internal.codec.initial;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Follows the constants through the instructions of one method, on all paths at once. A value that differs between two paths is
 * unknown, because the clock may have chosen the path. {@link ClassAnalysis} handles the instructions that leave the method.
 */
final class MethodAnalysis extends MethodVisitor implements Opcodes {

    /** The values of the instructions from {@code ICONST_M1} to {@code DCONST_1}. */
    private static final List<Object> NUMBERS = List.of(-1, 0, 1, 2, 3, 4, 5, 0L, 1L, 0f, 1f, 2f, 0d, 1d);

    /** The element types of {@code NEWARRAY}, from {@code T_BOOLEAN}. */
    private static final List<Class<?>> PRIMITIVES = List.of(
            boolean.class, char.class, float.class, double.class, byte.class, short.class, int.class, long.class);

    /** A longer array is a buffer, which a small input could make the reader create many times. */
    private static final int MAX_ARRAY_LENGTH = 100;

    private final ClassAnalysis analysis;
    private final Map<Label, Frame> jumps = new HashMap<>();
    private final Map<Label, Set<Label>> handlersByStart = new HashMap<>();
    private final Set<Label> passed = new HashSet<>();
    private Frame frame;
    private boolean isReachable = true;
    private @Nullable Frame exit;

    /** Whether the code was pure at the last jump or label. */
    private boolean wasPureAtBranch;

    MethodAnalysis(ClassAnalysis analysis, Frame start) {
        super(SpringAsmInfo.ASM_VERSION);
        this.analysis = analysis;
        this.frame = start;
        this.wasPureAtBranch = analysis.isPure();
    }

    /** Returns the values when the method returns, or null if it always throws. */
    @Nullable
    Frame exit() {
        return exit;
    }

    @Override
    public void visitInsn(int opcode) {
        if (opcode <= DCONST_1) {
            if (opcode != NOP) {
                frame.push(Operand.of(opcode == ACONST_NULL ? null : NUMBERS.get(opcode - ICONST_M1)));
            }
        } else if (opcode == DUP) {
            Operand value = frame.pop();
            frame.stack().addAll(List.of(value, value));
        } else if (opcode == DUP_X1) {
            List<Operand> both = frame.pop(2);
            frame.stack().addAll(List.of(both.get(1), both.get(0), both.get(1)));
        } else if (opcode == POP) {
            frame.pop();
        } else if (opcode == IAND) {
            // Kotlin selects the default arguments with a mask.
            List<Operand> both = frame.pop(2);
            frame.push(
                    both.get(0).sample() instanceof Integer mask && both.get(1).sample() instanceof Integer bit
                            ? Operand.of(mask & bit)
                            : Operand.UNKNOWN);
        } else if (opcode == I2L) {
            frame.push(frame.pop().sample() instanceof Integer number ? Operand.of((long) number) : Operand.UNKNOWN);
        } else if ((opcode >= INEG && opcode <= DNEG) || (opcode >= I2L && opcode <= I2S) || opcode == ARRAYLENGTH) {
            replaceWithUnknown(1);
        } else if (opcode >= IADD && opcode <= DCMPG) {
            replaceWithUnknown(2);
        } else if (opcode >= IRETURN && opcode <= RETURN) {
            exit = isReachable ? frame.merge(exit) : exit;
            endPath();
        } else if (opcode == ATHROW) {
            // A failed check creates no value, so the code that builds its exception does not count.
            analysis.resetPurity(handlersByStart.isEmpty() ? wasPureAtBranch : analysis.isPure());
            endPath();
        } else if (opcode >= IALOAD && opcode <= SALOAD) {
            giveUp(frame.pop(2));
            frame.push(Operand.UNKNOWN);
        } else if (opcode >= IASTORE && opcode <= SASTORE) {
            setElement(frame.pop(3));
        } else {
            giveUp(frame.pop(frame.stack().size()));
        }
    }

    /** Follows only an initializer, which keeps its array on the stack, because any other assignment may be conditional. */
    private void setElement(List<Operand> operands) {
        Operand array = operands.get(0);
        if (frame.stack().contains(array)
                && operands.stream().allMatch(Operand::isConstant)
                && operands.get(1).sample() instanceof Integer index) {
            array.setElement(index, operands.get(2));
        } else {
            giveUp(operands);
        }
    }

    private void replaceWithUnknown(int count) {
        frame.pop(count);
        frame.push(Operand.UNKNOWN);
    }

    private void giveUp(List<Operand> operands) {
        if (isReachable) {
            analysis.recordUnknownCode(frame, operands);
        }
    }

    @Override
    public void visitLdcInsn(Object value) {
        if (value instanceof Type type) {
            frame.push(analysis.classConstant(type));
        } else {
            frame.push(value instanceof Number || value instanceof String ? Operand.of(value) : Operand.UNKNOWN);
        }
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
        frame.push(opcode == NEWARRAY ? newArray(PRIMITIVES.get(operand - T_BOOLEAN)) : Operand.of(operand));
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
        switch (opcode) {
            case NEW -> frame.push(new Operand());
            case ANEWARRAY ->
                frame.push(newArray(
                        analysis.classConstant(Type.getObjectType(type)).sample()));
            case INSTANCEOF -> replaceWithUnknown(1);
            default -> {}
        }
    }

    private Operand newArray(@Nullable Object elementType) {
        int length = frame.pop().sample() instanceof Integer constant ? constant : -1;
        return length >= 0 && length <= MAX_ARRAY_LENGTH && elementType instanceof Class<?> type
                ? Operand.newArray(type, length)
                : Operand.UNKNOWN;
    }

    @Override
    public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
        replaceWithUnknown(dimensions);
    }

    @Override
    public void visitVarInsn(int opcode, int index) {
        if (opcode <= ALOAD) {
            frame.push(analysis.recordLoad(frame.variables().getOrDefault(index, Operand.UNKNOWN)));
        } else {
            frame.variables().put(index, frame.pop());
        }
    }

    @Override
    public void visitIincInsn(int index, int increment) {
        frame.variables().remove(index);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        if (isReachable) {
            analysis.accessField(frame, opcode, owner, name);
        }
    }

    @Override
    public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        if (isReachable) {
            analysis.call(frame, opcode, owner, name, descriptor);
        }
    }

    @Override
    public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
        giveUp(frame.pop(Type.getArgumentTypes(descriptor).length));
        frame.push(Operand.UNKNOWN);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
        wasPureAtBranch = analysis.isPure();
        if (opcode == GOTO) {
            jumpToOneOf(target);
            return;
        }
        Operand tested =
                frame.pop(opcode >= IF_ICMPEQ && opcode <= IF_ACMPNE ? 2 : 1).get(0);
        boolean isZero =
                opcode >= IFNULL ? tested.sample() == null : Integer.valueOf(0).equals(tested.sample());
        boolean isDecided =
                opcode >= IFNULL ? tested.isConstant() : opcode <= IFNE && tested.sample() instanceof Integer;
        if (!isDecided) {
            jump(target);
        } else if (isZero == (opcode == IFEQ || opcode == IFNULL)) {
            jumpToOneOf(target);
        }
    }

    @Override
    public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... cases) {
        frame.pop();
        jump(otherwise);
        jumpToOneOf(cases);
    }

    @Override
    public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] cases) {
        visitTableSwitchInsn(0, 0, otherwise, cases);
    }

    private void jumpToOneOf(Label... targets) {
        List.of(targets).forEach(this::jump);
        endPath();
    }

    private void jump(Label target) {
        if (isReachable && passed.contains(target)) {
            // A loop is followed once, so the values that it has changed are unknown at its exits.
            jumps.replaceAll((label, values) -> frame.merge(values));
        } else if (isReachable) {
            jumps.put(target, frame.merge(jumps.get(target)));
        }
    }

    /** Gives the following instructions a frame that nothing uses, until a jump leads to one of them. */
    private void endPath() {
        isReachable = false;
        frame = new Frame(Map.of());
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
        handlersByStart.computeIfAbsent(start, label -> new HashSet<>()).add(handler);
    }

    @Override
    public void visitLabel(Label label) {
        wasPureAtBranch = analysis.isPure();
        passed.add(label);
        Frame jumped = jumps.remove(label);
        if (jumped != null) {
            frame = isReachable ? frame.merge(jumped) : jumped;
            isReachable = true;
        }
        for (Label handler : handlersByStart.getOrDefault(label, Set.of())) {
            frame.push(Operand.UNKNOWN);
            jump(handler);
            frame.pop();
        }
    }
}
