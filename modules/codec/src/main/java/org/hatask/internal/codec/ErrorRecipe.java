package org.hatask.internal.codec;

import java.lang.reflect.Field;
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
import org.jspecify.annotations.Nullable;
import org.xml.sax.SAXParseException;

/**
 * The JDK constructor with which an exception is recreated. A constructor is needed because the fields of JDK
 * exceptions are not accessible by reflection.
 *
 * @param type the JDK class that declares the constructor
 * @param parameters the parameter types of the constructor
 * @param extractor extracts the constructor arguments from an exception
 */
record ErrorRecipe(Class<?> type, List<Class<?>> parameters, Taker extractor) {

    private static final ErrorRecipe PLAIN =
            new ErrorRecipe(Throwable.class, List.of(String.class), error -> new Object[] {OwnState.message(error)});

    /** The constructors of the JDK exceptions that have state in addition to the message and the cause. */
    private static final List<ErrorRecipe> SPECIAL = List.of(
            recipe(
                    BatchUpdateException.class,
                    e -> new Object[] {OwnState.message(e), e.getSQLState(), e.getErrorCode(), e.getUpdateCounts()},
                    String.class,
                    String.class,
                    int.class,
                    int[].class),
            recipe(
                    DataTruncation.class,
                    e -> new Object[] {e.getIndex(), e.getParameter(), e.getRead(), e.getDataSize(), e.getTransferSize()
                    },
                    int.class,
                    boolean.class,
                    boolean.class,
                    int.class,
                    int.class),
            recipe(
                    SQLException.class,
                    e -> new Object[] {OwnState.message(e), e.getSQLState(), e.getErrorCode()},
                    String.class,
                    String.class,
                    int.class),
            recipe(
                    FileSystemException.class,
                    e -> new Object[] {e.getFile(), e.getOtherFile(), e.getReason()},
                    String.class,
                    String.class,
                    String.class),
            recipe(
                    DateTimeParseException.class,
                    e -> new Object[] {OwnState.message(e), e.getParsedString(), e.getErrorIndex()},
                    String.class,
                    CharSequence.class,
                    int.class),
            recipe(
                    ParseException.class,
                    e -> new Object[] {OwnState.message(e), e.getErrorOffset()},
                    String.class,
                    int.class),
            recipe(
                    URISyntaxException.class,
                    e -> new Object[] {e.getInput(), e.getReason(), e.getIndex()},
                    String.class,
                    String.class,
                    int.class),
            recipe(
                    PatternSyntaxException.class,
                    e -> new Object[] {e.getDescription(), e.getPattern(), e.getIndex()},
                    String.class,
                    String.class,
                    int.class),
            recipe(
                    MissingResourceException.class,
                    e -> new Object[] {OwnState.message(e), e.getClassName(), e.getKey()},
                    String.class,
                    String.class,
                    String.class),
            recipe(
                    InvalidPathException.class,
                    e -> new Object[] {e.getInput(), e.getReason(), e.getIndex()},
                    String.class,
                    String.class,
                    int.class),
            recipe(
                    InvocationTargetException.class,
                    e -> new Object[] {e.getTargetException(), OwnState.message(e)},
                    Throwable.class,
                    String.class),
            recipe(
                    SAXParseException.class,
                    e -> new Object[] {
                        OwnState.message(e), e.getPublicId(), e.getSystemId(), e.getLineNumber(), e.getColumnNumber()
                    },
                    String.class,
                    String.class,
                    String.class,
                    int.class,
                    int.class),
            recipe(IllegalCharsetNameException.class, e -> new Object[] {e.getCharsetName()}, String.class),
            recipe(UnsupportedCharsetException.class, e -> new Object[] {e.getCharsetName()}, String.class),
            recipe(MalformedInputException.class, e -> new Object[] {e.getInputLength()}, int.class),
            recipe(UnmappableCharacterException.class, e -> new Object[] {e.getInputLength()}, int.class),
            recipe(DuplicateFormatFlagsException.class, e -> new Object[] {e.getFlags()}, String.class),
            recipe(
                    FormatFlagsConversionMismatchException.class,
                    e -> new Object[] {e.getFlags(), e.getConversion()},
                    String.class,
                    char.class),
            recipe(IllegalFormatCodePointException.class, e -> new Object[] {e.getCodePoint()}, int.class),
            recipe(
                    IllegalFormatConversionException.class,
                    e -> new Object[] {e.getConversion(), e.getArgumentClass()},
                    char.class,
                    Class.class),
            recipe(IllegalFormatFlagsException.class, e -> new Object[] {e.getFlags()}, String.class),
            recipe(IllegalFormatPrecisionException.class, e -> new Object[] {e.getPrecision()}, int.class),
            recipe(IllegalFormatWidthException.class, e -> new Object[] {e.getWidth()}, int.class),
            recipe(MissingFormatArgumentException.class, e -> new Object[] {e.getFormatSpecifier()}, String.class),
            recipe(MissingFormatWidthException.class, e -> new Object[] {e.getFormatSpecifier()}, String.class),
            recipe(UnknownFormatConversionException.class, e -> new Object[] {e.getConversion()}, String.class),
            recipe(UnknownFormatFlagsException.class, e -> new Object[] {e.getFlags()}, String.class));

    /** Extracts the constructor arguments from an exception. */
    interface Taker {
        @Nullable
        Object[] take(Throwable error) throws NotPortableException;
    }

    private interface SpecialTaker<T> {
        @Nullable
        Object[] take(T error) throws NotPortableException;
    }

    private static <T extends Throwable> ErrorRecipe recipe(
            Class<T> type, SpecialTaker<T> extractor, Class<?>... parameters) {
        return new ErrorRecipe(type, List.of(parameters), error -> extractor.take(type.cast(error)));
    }

    static ErrorRecipe of(Class<?> error) {
        for (Class<?> each = error; each != Throwable.class; each = each.getSuperclass()) {
            Class<?> type = each;
            Optional<ErrorRecipe> special =
                    SPECIAL.stream().filter(recipe -> recipe.type == type).findFirst();
            if (special.isPresent()) {
                return special.get();
            }
            if (isClosed(type)) {
                return isMadeOfMessage(type) ? new ErrorRecipe(type, PLAIN.parameters, PLAIN.extractor) : PLAIN;
            }
        }
        return PLAIN;
    }

    /** Returns whether the class belongs to the JDK and has state that cannot be copied by reflection. */
    static boolean isClosed(Class<?> type) {
        return JdkTypes.isOfJdk(type)
                && Arrays.stream(type.getDeclaredFields())
                        .mapToInt(Field::getModifiers)
                        .filter(field -> !Modifier.isStatic(field) && !Modifier.isTransient(field))
                        .anyMatch(field -> !Modifier.isPublic(field) || OwnState.declares(type, "getMessage"));
    }

    /**
     * Returns whether a constructor that takes only the message can recreate the exception. This is the fallback for
     * JDK exceptions that are not listed here. Their other fields get default values.
     */
    private static boolean isMadeOfMessage(Class<?> type) {
        try {
            Throwable sample = (Throwable) type.getConstructor(String.class).newInstance("?");
            sample.initCause(new Exception());
            return "?".equals(sample.getMessage());
        } catch (ReflectiveOperationException | RuntimeException e) {
            return false;
        }
    }
}
