package org.hatask;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks the rules that the Maven modules cannot enforce: the order of packages in a module, and the use of optional libraries. */
@AnalyzeClasses(packages = "org.hatask", importOptions = ArchitectureTest.Published.class)
class ArchitectureTest {

    private static final String INTERNAL = "org.hatask.internal.";
    private static final String AUTOCONFIGURE = "org.hatask.autoconfigure";

    /** Leaves out tests and test support. */
    static final class Published implements ImportOption {

        @Override
        public boolean includes(Location location) {
            return Predefined.DO_NOT_INCLUDE_TESTS.includes(location)
                    && !location.contains("/test-support/")
                    && !location.contains("/verification/support/");
        }
    }

    @ArchTest
    static final ArchRule packagesHaveNoCycles =
            slices().matching(INTERNAL + "(*)..").should().beFreeOfCycles();

    @ArchTest
    static void packagesOfTheCoreDependInOneDirection(JavaClasses classes) {
        Map<String, List<String>> mayUse = Map.ofEntries(
                Map.entry("definition", List.of()),
                Map.entry("proxy", List.of()),
                Map.entry("context", List.of("definition")),
                Map.entry("attempt", List.of("definition")),
                Map.entry("execute", List.of("definition", "proxy", "context", "attempt")),
                Map.entry("tracing", List.of("definition", "context", "attempt")),
                Map.entry("health", List.of("definition", "attempt", "execute")),
                Map.entry("diagnosis", List.of("definition", "attempt", "execute", "health")),
                Map.entry("masteronly", List.of("definition", "proxy", "execute")),
                Map.entry("link", List.of("definition", "attempt", "execute")),
                Map.entry("balance", List.of("definition", "attempt", "link")),
                Map.entry(
                        "dispatch",
                        List.of("definition", "context", "attempt", "execute", "health", "link", "balance")),
                Map.entry("intercept", List.of("definition", "proxy", "context", "attempt", "execute", "dispatch")),
                Map.entry("lifecycle", List.of("definition", "attempt", "execute", "health", "link", "masteronly")));
        checkOrder(classes, mayUse);
    }

    @ArchTest
    static void packagesOfTheActuatorDependInOneDirection(JavaClasses classes) {
        checkOrder(
                classes,
                Map.of(
                        "actuator.report", List.of(),
                        "actuator.status", List.of("actuator.report"),
                        "actuator.alert", List.of("actuator.report", "actuator.status"),
                        "actuator.stored", List.of(),
                        "actuator.endpoint", List.of("actuator.report", "actuator.status", "actuator.stored")));
    }

    private static void checkOrder(JavaClasses classes, Map<String, List<String>> mayUse) {
        mayUse.forEach((user, allowed) -> noClasses()
                .that()
                .resideInAPackage(INTERNAL + user + "..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(mayUse.keySet().stream()
                        .filter(other -> !other.equals(user) && !allowed.contains(other))
                        .map(other -> INTERNAL + other + "..")
                        .toArray(String[]::new))
                .check(classes));
    }

    /** Other packages use the interfaces in the package {@code cluster}. */
    @ArchTest
    static final ArchRule onlyStoresSchedulesAndTheLifecycleUseTheElectionCode = onlyUsedBy(
            List.of(
                    "coordination..",
                    "lifecycle",
                    "node",
                    "durable",
                    "durable.worker",
                    "durable.schedule",
                    "jdbc.coordination",
                    "zookeeper",
                    "autoconfigure.."),
            INTERNAL + "coordination..");

    @ArchTest
    static final ArchRule subpackagesHaveNoCycles =
            slices().matching(INTERNAL + "(**)").should().beFreeOfCycles();

    /** A nested class counts as a part of its outer class. */
    @ArchTest
    static final ArchRule theEntryPointsToDurableTasksHaveNoCycles = slices().assignedFrom(new SliceAssignment() {
                @Override
                public SliceIdentifier getIdentifierOf(JavaClass type) {
                    return type.getPackageName().equals(INTERNAL + "durable")
                            ? SliceIdentifier.of(type.getName().split("\\$")[0])
                            : SliceIdentifier.ignore();
                }

                @Override
                public String getDescription() {
                    return "the classes of the package durable";
                }
            })
            .should()
            .beFreeOfCycles();

    /** To the worker, a child of a batch and a run of a schedule are ordinary tasks. */
    @ArchTest
    static final ArchRule theWorkerDoesNotUseBatchesOrSchedules = noClasses()
            .that()
            .resideInAnyPackage(INTERNAL + "durable.claim", INTERNAL + "durable.worker")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(INTERNAL + "durable.batch", INTERNAL + "durable.schedule");

    @ArchTest
    static final ArchRule onlyTheZooKeeperModuleUsesZooKeeper =
            onlyUsedBy(List.of("zookeeper.."), "org.apache.zookeeper..", "org.apache.curator..");

    @ArchTest
    static final ArchRule onlyTheTcpTransportUsesNetty = onlyUsedBy(List.of("link.tcp.."), "io.netty..");

    /** Maven would compile such a source against the jar of {@code modules/jackson}, but an IDE has no such jar. */
    @ArchTest
    static void noSourceImportsTheCopyOfJackson(JavaClasses classes) throws IOException {
        for (PublishedSource source : PublishedSource.all()) {
            assertThat(Files.readAllLines(source.file()))
                    .filteredOn(line -> line.matches("import (static )?shaded\\..*"))
                    .as(source.typeName())
                    .isEmpty();
        }
    }

    /** A dialect is found as a service, so that adding one changes no other class. */
    @ArchTest
    static void noOtherPackageUsesADialect(JavaClasses classes) {
        dialectPackages(classes)
                .forEach(dialect -> noClasses()
                        .that()
                        .resideOutsideOfPackage(dialect)
                        .should()
                        .dependOnClassesThat()
                        .resideInAPackage(dialect)
                        .check(classes));
    }

    /** Comments may name a database. {@code OwnPool} gives HikariCP one constant URL for all databases. */
    @ArchTest
    static void onlyADialectContainsDatabaseSpecificCode(JavaClasses classes) throws IOException {
        Pattern specific = Pattern.compile(
                "(?i)postgres|mysql|mariadb|\\bh2|_h2|oracle|sqlserver|\\bpg_|getErrorCode|instanceof \\w*Dialect|scriptFolder\\(\\)\\.");
        List<String> dialects = dialectPackages(classes);
        List<String> findings = new ArrayList<>();
        for (PublishedSource source : PublishedSource.all()) {
            String type = source.typeName();
            if (type.startsWith(INTERNAL + "jdbc.")
                    && dialects.stream().noneMatch(name -> type.startsWith(name + "."))) {
                String code =
                        Files.readString(source.file()).replaceAll("(?s)/\\*.*?\\*/|// [^\\n]*|\"jdbc:mysql:\"", "");
                specific.matcher(code).results().forEach(match -> findings.add(type + ": " + match.group()));
            }
        }
        assertThat(findings).isEmpty();
    }

    private static List<String> dialectPackages(JavaClasses classes) {
        List<String> packages = classes.stream()
                .filter(type -> !type.isInterface() && type.isAssignableTo(INTERNAL + "jdbc.statements.TaskDialect"))
                .map(JavaClass::getPackageName)
                .toList();
        assertThat(packages).isNotEmpty().doesNotHaveDuplicates();
        return packages;
    }

    @ArchTest
    static final ArchRule onlyTheJdbcModuleUsesSpringJdbc = onlyUsedBy(List.of("jdbc.."), "org.springframework.jdbc..");

    @ArchTest
    static final ArchRule onlyTheJdbcModuleAndFewOtherClassesUseSpringTransactions = noClasses()
            .that()
            .resideOutsideOfPackage(INTERNAL + "jdbc..")
            .and()
            .haveNameNotMatching(".*\\.transaction\\.Transaction(Scope|Observer|Timeout)(\\$.*)?")
            .and()
            .haveNameNotMatching(".*\\.(DeclaredTransaction|JoinRule|ReactiveWrite|TransactionalCall)(\\$.*)?")
            .and()
            .haveNameNotMatching(".*\\.(DurableEventListener|DurableListenerFactory|HeldConnections|RollbackRule)")
            .and()
            .haveNameNotMatching(".*\\.BulkCheck\\$Transactions")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.springframework.transaction..");

    @ArchTest
    static final ArchRule onlyMetricsAndTracingUseMicrometer =
            onlyUsedBy(List.of("autoconfigure..", "metrics", "tracing"), "io.micrometer..");

    @ArchTest
    static final ArchRule onlyTracingAndTheEngineThreadsUseOpenTelemetry =
            onlyUsedBy(List.of("tracing", "supervision"), "io.opentelemetry..");

    @ArchTest
    static final ArchRule onlyTheConsoleAndTheUserContextUseSpringSecurity =
            onlyUsedBy(List.of("console", "context", "autoconfigure.."), "org.springframework.security..");

    @ArchTest
    static final ArchRule onlyTheAutoConfigurationHasConfigurationClasses = noClasses()
            .that()
            .resideOutsideOfPackage(AUTOCONFIGURE + "..")
            .should()
            .beAnnotatedWith("org.springframework.context.annotation.Configuration");

    /** {@code ShutdownDeadline} and the exclusion from lazy initialization recognize the engine's beans by this package. */
    @ArchTest
    static final ArchRule beanMethodsArePackagePrivateAndInTheAutoConfiguration = methods()
            .that()
            .areAnnotatedWith("org.springframework.context.annotation.Bean")
            .should()
            .bePackagePrivate()
            .andShould()
            .beDeclaredInClassesThat()
            .resideInAnyPackage(AUTOCONFIGURE, AUTOCONFIGURE + ".boot4");

    @ArchTest
    static final ArchRule noInternalClassUsesAnAutoConfiguration = noClasses()
            .that()
            .resideInAPackage(INTERNAL + ".")
            .should()
            .dependOnClassesThat()
            .resideInAPackage(AUTOCONFIGURE + "..");

    /** {@code submitReactive} returns a {@code Mono}. Spring Cloud LoadBalancer brings Reactor to each application. */
    @ArchTest
    static final ArchRule theApiUsesOnlyTheJdkAndAnnotations = classes()
            .that()
            .resideInAnyPackage("org.hatask", INTERNAL + "value")
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage(
                            "java..",
                            "javax.sql",
                            "org.hatask",
                            INTERNAL + "value",
                            "org.jspecify..",
                            "org.springframework.core.annotation..")
                    .or(name("reactor.core.publisher.Mono")));

    /** Only an application with Spring Security loads {@code TaskUserResolver}. The types for candidates extend Spring Cloud LoadBalancer. */
    @ArchTest
    static final ArchRule theSpiUsesOnlyTheJdkAndTheApi = classes()
            .that()
            .resideInAPackage("org.hatask.spi")
            .and()
            .doNotHaveSimpleName("TaskUserResolver")
            .and()
            .haveSimpleNameNotStartingWith("Candidate")
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage("java..", "org.hatask", "org.hatask.spi", "org.jspecify.."));

    /** An unguarded scheduler silently drops a periodic task that has thrown. */
    @ArchTest
    static final ArchRule everySchedulerIsGuarded = noClasses()
            .that()
            .resideOutsideOfPackage(INTERNAL + "supervision")
            .should()
            .callCodeUnitWhere(describe(
                    "creates an unguarded scheduler",
                    call -> call.getTargetOwner().isEquivalentTo(Executors.class)
                            ? call.getName().contains("Scheduled")
                            : call.getTargetOwner().isEquivalentTo(ScheduledThreadPoolExecutor.class)
                                    && call.getName().equals("<init>")));

    /** A Java agent gives each job of such an executor the trace and the tenant of the thread that has submitted the job. */
    @ArchTest
    static final ArchRule noExecutorOfTheJdkRunsTasksCallbacksOrListeners = noClasses()
            .that()
            .haveNameMatching(".*\\.internal\\.execute\\..*|.*\\.(ApplicationEvents|RoleReadiness)(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .haveNameMatching("java\\.util\\.concurrent\\.(Executors|.*ExecutorService|.*PoolExecutor|ForkJoinPool)");

    /** The application can occupy all threads of the common pool, for example with a parallel stream. */
    @ArchTest
    static final ArchRule noClassUsesTheCommonPool = noClasses()
            .should()
            .accessTargetWhere(describe("runs work in the common pool", ArchitectureTest::usesCommonPool));

    private static boolean usesCommonPool(JavaAccess<?> access) {
        if (!(access.getTarget() instanceof CodeUnitAccessTarget method)) {
            return false;
        }
        if (access.getOrigin().getName().equals(method.getName())
                && access.getOriginOwner().isAssignableTo(CompletionStage.class)) {
            return false; // A future of HA Task only passes on the application's call.
        }
        JavaClass owner = method.getOwner();
        String name = method.getName();
        if (owner.isAssignableTo(CompletionStage.class)) {
            boolean hasExecutor =
                    method.getRawParameterTypes().stream().anyMatch(type -> type.isEquivalentTo(Executor.class));
            return name.matches("orTimeout|completeOnTimeout|delayedExecutor|defaultExecutor")
                    || (name.endsWith("Async") && !hasExecutor);
        }
        return owner.getPackageName().startsWith("java.")
                && name.matches("commonPool|fork|onExit|sendAsync|parallel.*");
    }

    @ArchTest
    static final ArchRule noClassSleeps = noClasses().should().callMethod(Thread.class, "sleep", long.class);

    /** Of the internal packages and the auto-configurations, allows only the given ones to depend on the packages {@code used}. */
    private static ArchRule onlyUsedBy(List<String> users, String... used) {
        return noClasses()
                .that()
                .resideInAnyPackage(INTERNAL + ".", AUTOCONFIGURE + "..")
                .and()
                .resideOutsideOfPackages(users.stream()
                        .flatMap(user -> Stream.of(INTERNAL + user, "org.hatask." + user))
                        .toArray(String[]::new))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(used);
    }
}
