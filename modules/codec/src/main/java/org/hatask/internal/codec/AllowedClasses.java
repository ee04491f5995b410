package org.hatask.internal.codec;

import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.hatask.Timing;
import org.hatask.internal.codec.exceptions.TextOnlyExceptionShape;
import org.hatask.internal.codec.format.ClassRules;
import org.hatask.internal.codec.format.DecodingBudget;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.hatask.internal.codec.hooks.HookedShape;
import org.hatask.internal.codec.jdk.JdkType;
import org.hatask.internal.codec.jdk.JdkTypes;
import org.hatask.internal.codec.kotlin.KotlinTypes;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;

/**
 * Decides which classes the arguments, results and exceptions of a task may have. Serialized input names its own
 * classes, so without this check an attacker could make a node instantiate any class on the class path. The decision
 * depends only on the application's code, never on the input, and is the same for writing and reading. Thread-safe.
 *
 * <p>A {@linkplain ValuePosition position} is a parameter, a result, a field or a container element, with its declared
 * type. The <em>signature</em> is the set of types that the task method declares.
 *
 * <p>The allowed classes are the values of the JDK and of Kotlin's library, the classes in the application's packages, the classes that the task's
 * signature declares at any depth, and the declared type of a field of an allowed class. A declared type also allows
 * its subtypes in the same package.
 *
 * <p>Any exception is allowed where an exception is declared. A class is <em>foreign</em> if it belongs to neither the
 * JDK, the application nor the signature. The fields of a foreign exception are <em>restricted</em>: their declared
 * types allow no further classes, except enums in the package of the declared type, subclasses of Spring's
 * {@code ProblemDetail} and {@link #LIBRARY_VALUES}.
 */
final class AllowedClasses implements ClassRules {

    /** The {@link DecodingBudget} units for an unsuccessful search of the class path. */
    private static final int UNITS_PER_SEARCH = 10_000;

    /** Matches the name of an array class. Group 1 is the element class, or null for a primitive element type. */
    private static final Pattern ARRAY = Pattern.compile("\\[{1,8}(?:L(.+);|[A-Z])");

    private static final Pattern CLASS_NAME = Pattern.compile("[\\p{L}\\p{N}_$.\\-]{1,300}");

    private static final Pattern SHORT_NAME = Pattern.compile("\\w{1,300}");

    /** Group 1 is the organization: {@code com.acme} in {@code com.acme.shop}, and {@code acme} in {@code acme.shop}. */
    private static final Pattern ORGANIZATION =
            Pattern.compile("((?:(?:com|org|net|edu|gov|dev|[a-z]{2})\\.)?[^.]+).*");

    private static final String PROBLEM_DETAIL = "org.springframework.http.ProblemDetail";

    /** Data classes that common exceptions and library interfaces need, with their nested classes. Their fields are restricted. */
    private static final Set<String> LIBRARY_VALUES = Set.of(
            "org.hibernate.validator.internal.engine.ConstraintViolationImpl",
            "org.hibernate.validator.internal.engine.path.MaterializedNode",
            "org.hibernate.validator.internal.engine.path.MaterializedPath",
            "org.hibernate.validator.internal.engine.path.NodeImpl",
            "org.hibernate.validator.internal.engine.path.PathImpl",
            "org.postgresql.util.ServerErrorMessage",
            "org.springframework.context.support.DefaultMessageSourceResolvable",
            "org.springframework.http.DefaultHttpStatusCode",
            "org.springframework.http.HttpHeaders",
            "org.springframework.http.HttpMethod",
            "org.springframework.http.HttpStatus",
            "org.springframework.http.MediaType",
            PROBLEM_DETAIL,
            "org.springframework.http.ReadOnlyHttpHeaders",
            "org.springframework.security.authorization.AuthorizationDecision",
            "org.springframework.security.core.authority.SimpleGrantedAuthority",
            "org.springframework.security.oauth2.core.OAuth2Error",
            "org.springframework.util.LinkedMultiValueMap",
            "org.springframework.util.MultiValueMapAdapter",
            "org.springframework.validation.BeanPropertyBindingResult",
            "org.springframework.validation.DefaultMessageCodesResolver",
            "org.springframework.validation.FieldError",
            "org.springframework.validation.MapBindingResult",
            "org.springframework.validation.ObjectError",
            "org.springframework.validation.beanvalidation.SpringValidatorAdapter$ViolationFieldError",
            "org.springframework.validation.beanvalidation.SpringValidatorAdapter$ViolationObjectError");

    /** The package that implements the value interfaces of the API. */
    static final String API_VALUES = TimingValue.class.getPackageName();

    /** The pages that MyBatis plugins return where a method declares only {@code List} or {@code IPage}. */
    private static final Set<String> LIBRARY_PAGES = Set.of(
            "com.github.pagehelper.Page",
            "com.baomidou.mybatisplus.extension.plugins.pagination.Page",
            "com.baomidou.mybatisplus.extension.plugins.pagination.PageDTO");

    private enum ClassCategory {
        JDK,
        APPLICATION,
        /** Declared by the signature, a subtype of such a class in the same package, a page or a JSON tree. */
        SIGNATURE,
        /** Listed in {@link #LIBRARY_VALUES}. */
        LIBRARY_VALUE,
        /** Both {@link #SIGNATURE} and {@link #LIBRARY_VALUE} apply. */
        LIBRARY_VALUE_OF_SIGNATURE,
        FOREIGN_EXCEPTION,
        /** Allowed only in a field that declares the class. */
        FOREIGN_VALUE,
        /** Holds a resource such as a connection, a thread or a logger. Never allowed. */
        FOREIGN_SERVICE
    }

    private final ShapeSelector shapes;
    private final ClassLoader loader;
    private final Collection<String> applicationPackages;
    private final Map<String, List<Class<?>>> signatureByPackage;
    private final Map<Class<?>, ClassCategory> categories = new ConcurrentHashMap<>();

    /**
     * Creates the rules for one signature.
     *
     * @param loader the class loader of the application
     * @param applicationPackages the packages of the application; their subpackages are included
     * @param signature the classes that the signature declares, at any depth
     */
    AllowedClasses(
            ShapeSelector shapes, ClassLoader loader, Collection<String> applicationPackages, Set<Class<?>> signature) {
        this.shapes = shapes;
        this.loader = loader;
        this.applicationPackages = List.copyOf(applicationPackages);
        this.signatureByPackage = signature.stream().collect(Collectors.groupingBy(Class::getPackageName));
    }

    @Override
    public boolean restrictsFieldsOf(Class<?> owner, boolean restricted) {
        return switch (category(owner)) {
            case APPLICATION -> false;
            case FOREIGN_EXCEPTION, LIBRARY_VALUE, LIBRARY_VALUE_OF_SIGNATURE -> true;
            default -> restricted;
        };
    }

    @Override
    public boolean isJdkTypeName(String name) {
        return JdkTypes.byName(name) != null;
    }

    @Override
    public boolean isForeignException(Class<?> type) {
        return category(type) == ClassCategory.FOREIGN_EXCEPTION;
    }

    /** Returns whether the class is a foreign exception of the application's organization. Decides only about a warning. */
    boolean isSharedException(Class<?> type) {
        return isForeignException(type)
                && applicationPackages.stream()
                        .map(root -> ORGANIZATION.matcher(root).replaceFirst("$1") + ".")
                        .anyMatch(type.getName()::startsWith);
    }

    @Override
    public boolean belongsToLibrary(Class<?> type) {
        ClassCategory category = category(type);
        return category != ClassCategory.JDK
                && category != ClassCategory.APPLICATION
                && !type.getName().startsWith("org.hatask.");
    }

    @Override
    public boolean isLibraryData(Class<?> type) {
        if (API_VALUES.equals(type.getPackageName())) {
            return true;
        }
        return switch (category(type)) {
            case APPLICATION -> false;
            case JDK, LIBRARY_VALUE, LIBRARY_VALUE_OF_SIGNATURE -> true;
            default ->
                isThrowable(type)
                        || isProblemDetail(type)
                        || LIBRARY_PAGES.contains(type.getName())
                        || JsonNodeShape.findNodeClass(type) != null;
        };
    }

    @Override
    public void require(ValuePosition position, Class<?> type, boolean restricted) throws ValueCodecException {
        Class<?> declared = innermostElementType(position.declared().raw());
        Class<?> actual = innermostElementType(type);
        boolean allowed = switch (category(actual)) {
            case JDK, APPLICATION, SIGNATURE, LIBRARY_VALUE_OF_SIGNATURE -> true;
            case LIBRARY_VALUE -> restricted || !JdkClasses.isJdkClass(declared);
            case FOREIGN_EXCEPTION -> isThrowable(declared);
            case FOREIGN_VALUE -> restricted ? isPlainData(declared, actual) : covers(declared, actual);
            case FOREIGN_SERVICE -> false;
        };
        if (!allowed) {
            ValueCodecException problem = restricted || !covers(declared, actual) ? null : findProblem(actual);
            if (problem != null) {
                throw new ValueCodecException("cannot be serialized, because " + problem.getMessage()
                        + HookedShape.REMEDY + ". In a class of your own, you can make that field transient");
            }
            // Such a class is usually a view, whose fields hold a function or the collection behind the view.
            if (JdkClasses.standardClass(actual) != null && !Modifier.isPublic(actual.getModifiers())) {
                throw new ValueCodecException(
                        "has the class " + actual.getName() + ", which is not allowed because it"
                                + " is internal to a library; copy its content to a JDK collection, such as an ArrayList or a HashMap");
            }
            throw notAllowed(actual.getName());
        }
    }

    @Override
    public Shape find(ValuePosition position, String name, boolean restricted, DecodingBudget budget)
            throws ValueCodecException {
        Shape unloaded = shapes.unloadedShape(position, name);
        if (unloaded != null) {
            return unloaded;
        }
        JdkType known = JdkTypes.byName(name);
        Class<?> permitted = position.findByShortName(name);
        if (permitted == null
                && position.declared().raw().isSealed()
                && SHORT_NAME.matcher(name).matches()) {
            throw new ValueCodecException(
                    "has the class " + name + ", which is no subtype of " + position + " in this version");
        }
        Class<?> type = known != null
                ? known.key()
                : load(position, permitted == null ? name : permitted.getName(), restricted);
        // This node does not have the exception class.
        if (type == null) {
            budget.charge(UNITS_PER_SEARCH);
            return new TextOnlyExceptionShape(name, shapes);
        }
        boolean standsForDeclared =
                known != null && known.equals(JdkTypes.of(position.declared().raw()));
        if (!standsForDeclared && !position.accepts(type)) {
            throw new ValueCodecException("is not a valid " + position);
        }
        return position.shape(type);
    }

    @Override
    public @Nullable Class<?> load(ValuePosition position, String name, boolean restricted) throws ValueCodecException {
        Matcher array = ARRAY.matcher(name);
        // An array of primitives has no element class. The stand-in "java." passes the name checks below.
        String element = array.matches() ? Objects.requireNonNullElse(array.group(1), "java.") : name;
        if (!CLASS_NAME.matcher(element).matches()) {
            // The message omits the name, because an attacker could use the name to forge a log line.
            throw new ValueCodecException("has an invalid class name");
        }
        if (!mayBeAllowed(innermostElementType(position.declared().raw()), element)) {
            throw notAllowed(element);
        }
        Class<?> type;
        try {
            type = Class.forName(name, false, loader);
        } catch (ClassNotFoundException | LinkageError e) {
            if (isThrowable(position.declared().raw())) {
                return null;
            }
            throw new ValueCodecException(
                    "has the class " + element + ", which is not on the class path of this node", e);
        }
        require(position, type, restricted);
        return type;
    }

    /** Checks only the class name, so that most rejected classes are never loaded. */
    private boolean mayBeAllowed(Class<?> declared, String name) {
        String packageName = name.substring(0, Math.max(0, name.lastIndexOf('.')));
        return name.startsWith("java.")
                || isThrowable(declared)
                || isProblemDetail(declared)
                || isApplicationPackage(packageName)
                || signatureByPackage.containsKey(packageName)
                || declared.getPackageName().equals(packageName)
                || API_VALUES.equals(packageName)
                || isLibraryValue(name)
                || LIBRARY_PAGES.contains(name)
                || KotlinTypes.isValue(name)
                || JsonNodeShape.isTree(name);
    }

    private ClassCategory category(Class<?> type) {
        ClassCategory known = categories.get(type);
        if (known == null) {
            known = classify(type);
            categories.put(type, known);
        }
        return known;
    }

    private ClassCategory classify(Class<?> type) {
        if (JdkClasses.isJdkClass(type) || JdkTypes.of(type) != null || KotlinTypes.isValue(type.getName())) {
            return ClassCategory.JDK;
        }
        if (isApplicationPackage(type.getPackageName())) {
            return ClassCategory.APPLICATION;
        }
        List<Class<?>> declared = signatureByPackage.getOrDefault(type.getPackageName(), List.of());
        boolean isSubtype = declared.stream().anyMatch(each -> covers(each, type));
        if (isLibraryValue(type.getName())) {
            return isSubtype ? ClassCategory.LIBRARY_VALUE_OF_SIGNATURE : ClassCategory.LIBRARY_VALUE;
        }
        if (declared.contains(type) || LIBRARY_PAGES.contains(type.getName()) || JsonNodeShape.isTree(type.getName())) {
            return ClassCategory.SIGNATURE;
        }
        if (isThrowable(type)) {
            return ClassCategory.FOREIGN_EXCEPTION;
        }
        if (findProblem(type) != null) {
            return ClassCategory.FOREIGN_SERVICE;
        }
        return isSubtype ? ClassCategory.SIGNATURE : ClassCategory.FOREIGN_VALUE;
    }

    private @Nullable ValueCodecException findProblem(Class<?> type) {
        return DeclaredTypeScanner.findProblem(shapes, type.getName(), type);
    }

    /** Returns whether {@code type} is the declared type, a subtype in the same package, or the implementation of a value of the API. */
    private static boolean covers(Class<?> declared, Class<?> type) {
        String home = API_VALUES.equals(type.getPackageName()) && declared.isInterface()
                ? Timing.class.getPackageName()
                : type.getPackageName();
        return declared.isAssignableFrom(type) && declared.getPackageName().equals(home);
    }

    /** Returns whether a restricted field may hold an instance of this foreign class. */
    private static boolean isPlainData(Class<?> declared, Class<?> type) {
        return type.isEnum() ? covers(declared, type) : isProblemDetail(declared) && declared.isAssignableFrom(type);
    }

    /** Libraries extend this class of Spring, and an {@code ErrorResponseException} is unusable without its body. */
    private static boolean isProblemDetail(@Nullable Class<?> type) {
        return type != null && (type.getName().equals(PROBLEM_DETAIL) || isProblemDetail(type.getSuperclass()));
    }

    private boolean isApplicationPackage(String name) {
        return applicationPackages.stream().anyMatch(root -> name.equals(root) || name.startsWith(root + "."));
    }

    private static boolean isLibraryValue(String name) {
        int nested = name.indexOf('$');
        return LIBRARY_VALUES.contains(name) || (nested > 0 && LIBRARY_VALUES.contains(name.substring(0, nested)));
    }

    private static Class<?> innermostElementType(Class<?> type) {
        return type.isArray() ? innermostElementType(type.getComponentType()) : type;
    }

    private static boolean isThrowable(Class<?> type) {
        return Throwable.class.isAssignableFrom(type);
    }

    private static ValueCodecException notAllowed(String className) {
        return new ValueCodecException("has the class " + className
                + ", which is not allowed because it is neither in the task's signature nor in the "
                + "application's packages; declare the class in the signature, or add its package with "
                + "@AutoConfigurationPackage");
    }
}
