package org.hatask.internal.codec.exceptions;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.net.URISyntaxException;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.MalformedInputException;
import java.nio.charset.UnmappableCharacterException;
import java.nio.charset.UnsupportedCharsetException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.sql.BatchUpdateException;
import java.sql.DataTruncation;
import java.sql.SQLException;
import java.text.ParseException;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.DuplicateFormatFlagsException;
import java.util.FormatFlagsConversionMismatchException;
import java.util.IllegalFormatCodePointException;
import java.util.IllegalFormatConversionException;
import java.util.IllegalFormatFlagsException;
import java.util.IllegalFormatPrecisionException;
import java.util.IllegalFormatWidthException;
import java.util.List;
import java.util.MissingFormatArgumentException;
import java.util.MissingFormatWidthException;
import java.util.MissingResourceException;
import java.util.Optional;
import java.util.UnknownFormatConversionException;
import java.util.UnknownFormatFlagsException;
import java.util.regex.PatternSyntaxException;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.ThrowableAccess;
import org.hatask.internal.codec.jdk.CompositeShape.PartExtractor;
import org.xml.sax.SAXParseException;

/**
 * The JDK constructor with which {@link ThrowableShape} recreates a deserialized exception. A constructor is needed
 * because the fields of JDK exceptions are not accessible by reflection.
 *
 * @param type the JDK class that declares the constructor
 * @param parameters the parameter types of the constructor
 * @param extractor extracts the constructor arguments from an exception
 */
record ExceptionConstructor(Class<?> type, List<Class<?>> parameters, PartExtractor<Throwable> extractor) {

    private static final ExceptionConstructor MESSAGE_ONLY = new ExceptionConstructor(
            Throwable.class, List.of(String.class), error -> new Object[] {ThrowableAccess.message(error)});

    /** The constructors of the JDK exceptions that have state in addition to the message and the cause. */
    private static final List<ExceptionConstructor> SPECIAL = List.of(
            constructor(BatchUpdateException.class, List.of(String.class, String.class, int.class, int[].class), e ->
                    new Object[] {ThrowableAccess.message(e), e.getSQLState(), e.getErrorCode(), e.getUpdateCounts()}),
            constructor(
                    DataTruncation.class,
                    List.of(int.class, boolean.class, boolean.class, int.class, int.class),
                    e -> new Object[] {e.getIndex(), e.getParameter(), e.getRead(), e.getDataSize(), e.getTransferSize()
                    }),
            constructor(SQLException.class, List.of(String.class, String.class, int.class), e ->
                    new Object[] {ThrowableAccess.message(e), e.getSQLState(), e.getErrorCode()}),
            constructor(FileSystemException.class, List.of(String.class, String.class, String.class), e ->
                    new Object[] {e.getFile(), e.getOtherFile(), e.getReason()}),
            constructor(DateTimeParseException.class, List.of(String.class, CharSequence.class, int.class), e ->
                    new Object[] {ThrowableAccess.message(e), e.getParsedString(), e.getErrorIndex()}),
            constructor(ParseException.class, List.of(String.class, int.class), e ->
                    new Object[] {ThrowableAccess.message(e), e.getErrorOffset()}),
            constructor(URISyntaxException.class, List.of(String.class, String.class, int.class), e ->
                    new Object[] {e.getInput(), e.getReason(), e.getIndex()}),
            constructor(PatternSyntaxException.class, List.of(String.class, String.class, int.class), e ->
                    new Object[] {e.getDescription(), e.getPattern(), e.getIndex()}),
            constructor(MissingResourceException.class, List.of(String.class, String.class, String.class), e ->
                    new Object[] {ThrowableAccess.message(e), e.getClassName(), e.getKey()}),
            constructor(InvalidPathException.class, List.of(String.class, String.class, int.class), e ->
                    new Object[] {e.getInput(), e.getReason(), e.getIndex()}),
            constructor(InvocationTargetException.class, List.of(Throwable.class, String.class), e ->
                    new Object[] {e.getTargetException(), ThrowableAccess.message(e)}),
            constructor(
                    SAXParseException.class,
                    List.of(String.class, String.class, String.class, int.class, int.class),
                    e -> new Object[] {
                        ThrowableAccess.message(e),
                        e.getPublicId(),
                        e.getSystemId(),
                        e.getLineNumber(),
                        e.getColumnNumber()
                    }),
            constructor(
                    IllegalCharsetNameException.class, List.of(String.class), e -> new Object[] {e.getCharsetName()}),
            constructor(
                    UnsupportedCharsetException.class, List.of(String.class), e -> new Object[] {e.getCharsetName()}),
            constructor(MalformedInputException.class, List.of(int.class), e -> new Object[] {e.getInputLength()}),
            constructor(UnmappableCharacterException.class, List.of(int.class), e -> new Object[] {e.getInputLength()}),
            constructor(DuplicateFormatFlagsException.class, List.of(String.class), e -> new Object[] {e.getFlags()}),
            constructor(FormatFlagsConversionMismatchException.class, List.of(String.class, char.class), e ->
                    new Object[] {e.getFlags(), e.getConversion()}),
            constructor(
                    IllegalFormatCodePointException.class, List.of(int.class), e -> new Object[] {e.getCodePoint()}),
            constructor(IllegalFormatConversionException.class, List.of(char.class, Class.class), e ->
                    new Object[] {e.getConversion(), e.getArgumentClass()}),
            constructor(IllegalFormatFlagsException.class, List.of(String.class), e -> new Object[] {e.getFlags()}),
            constructor(
                    IllegalFormatPrecisionException.class, List.of(int.class), e -> new Object[] {e.getPrecision()}),
            constructor(IllegalFormatWidthException.class, List.of(int.class), e -> new Object[] {e.getWidth()}),
            constructor(MissingFormatArgumentException.class, List.of(String.class), e ->
                    new Object[] {e.getFormatSpecifier()}),
            constructor(MissingFormatWidthException.class, List.of(String.class), e ->
                    new Object[] {e.getFormatSpecifier()}),
            constructor(UnknownFormatConversionException.class, List.of(String.class), e ->
                    new Object[] {e.getConversion()}),
            constructor(UnknownFormatFlagsException.class, List.of(String.class), e -> new Object[] {e.getFlags()}));

    private static <T extends Throwable> ExceptionConstructor constructor(
            Class<T> type, List<Class<?>> parameters, PartExtractor<T> extractor) {
        return new ExceptionConstructor(type, parameters, error -> extractor.extract(type.cast(error)));
    }

    /**
     * Returns the constructor of the nearest JDK class in the hierarchy that needs its own, or else that of
     * {@code Throwable}.
     */
    static ExceptionConstructor of(Class<?> error) {
        for (Class<?> each = error; each != Throwable.class; each = each.getSuperclass()) {
            Class<?> type = each;
            Optional<ExceptionConstructor> special =
                    SPECIAL.stream().filter(recipe -> recipe.type == type).findFirst();
            if (special.isPresent()) {
                return special.get();
            }
            if (hasInaccessibleState(type)) {
                return hasMessageConstructor(type)
                        ? new ExceptionConstructor(type, MESSAGE_ONLY.parameters, MESSAGE_ONLY.extractor)
                        : MESSAGE_ONLY;
            }
        }
        return MESSAGE_ONLY;
    }

    /** Returns whether the class belongs to the JDK and has state that cannot be copied by reflection. */
    static boolean hasInaccessibleState(Class<?> type) {
        return JdkClasses.isJdkClass(type)
                && Arrays.stream(type.getDeclaredFields())
                        .filter(StateField::isState)
                        .anyMatch(field -> !Modifier.isPublic(field.getModifiers())
                                || ThrowableAccess.mayDeclare(type, "getMessage"));
    }

    /**
     * Returns whether a constructor that takes only the message can recreate the exception. This is the fallback for
     * JDK exceptions that are not listed in {@link #SPECIAL}. Their other fields get default values.
     */
    private static boolean hasMessageConstructor(Class<?> type) {
        try {
            Throwable sample = (Throwable) type.getConstructor(String.class).newInstance("?");
            // Throws if the constructor has already set the cause, which the reader must set later.
            sample.initCause(new Exception());
            return "?".equals(sample.getMessage());
        } catch (ReflectiveOperationException | RuntimeException e) {
            return false;
        }
    }
}
