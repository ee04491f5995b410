package org.hatask;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/** The arrows between the packages, and which of them knows which library. */
@AnalyzeClasses(packages = "org.hatask", importOptions = ArchitectureTest.Published.class)
class ArchitectureTest {

    /** Neither tests nor their tools. */
    static final class Published implements ImportOption {

        @Override
        public boolean includes(Location location) {
            return Predefined.DO_NOT_INCLUDE_TESTS.includes(location) && !location.contains("/test-tools/");
        }
    }

    @ArchTest
    static final ArchRule packagesDependDownwards = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .layer("autoconfigure")
            .definedBy("org.hatask.internal.autoconfigure")
            .layer("generation")
            .definedBy("org.hatask.internal.boot4")
            .layer("actuate")
            .definedBy("org.hatask.internal.actuator")
            .layer("metrics")
            .definedBy("org.hatask.internal.metrics")
            .layer("tracing")
            .definedBy("org.hatask.internal.tracing")
            .layer("console")
            .definedBy("org.hatask.internal.console")
            .layer("durable")
            .definedBy("org.hatask.internal.durable..")
            .layer("lifecycle")
            .definedBy("org.hatask.internal.lifecycle")
            .layer("dispatch")
            .definedBy("org.hatask.internal.dispatch")
            .layer("link")
            .definedBy("org.hatask.internal.link")
            .layer("failure")
            .definedBy("org.hatask.internal.failure")
            .layer("execute")
            .definedBy("org.hatask.internal.execute..")
            .layer("zookeeper")
            .definedBy("org.hatask.internal.zookeeper")
            .layer("coordination")
            .definedBy("org.hatask.internal.coordination..")
            .layer("standby")
            .definedBy("org.hatask.internal.standby")
            .layer("fence")
            .definedBy("org.hatask.internal.jdbc.fence")
            .layer("jdbc")
            .definedBy("org.hatask.internal.jdbc")
            .layer("cluster")
            .definedBy("org.hatask.internal.cluster")
            .layer("supervision")
            .definedBy("org.hatask.internal.supervision")
            .layer("public")
            .definedBy("org.hatask")
            .whereLayer("supervision")
            .mayNotAccessAnyLayer()
            .whereLayer("generation")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("autoconfigure")
            .mayOnlyBeAccessedByLayers("generation")
            .whereLayer("actuate")
            .mayOnlyBeAccessedByLayers("autoconfigure", "generation")
            .whereLayer("metrics")
            .mayOnlyBeAccessedByLayers("autoconfigure")
            .whereLayer("tracing")
            .mayOnlyBeAccessedByLayers("autoconfigure")
            .whereLayer("console")
            .mayOnlyBeAccessedByLayers("autoconfigure")
            .whereLayer("durable")
            .mayOnlyBeAccessedByLayers("autoconfigure", "actuate", "metrics")
            .whereLayer("lifecycle")
            .mayOnlyBeAccessedByLayers("autoconfigure", "durable")
            .whereLayer("dispatch")
            .mayOnlyBeAccessedByLayers("autoconfigure", "actuate", "metrics", "durable")
            .whereLayer("link")
            .mayOnlyBeAccessedByLayers("autoconfigure", "actuate", "metrics", "lifecycle", "dispatch")
            .whereLayer("failure")
            .mayOnlyBeAccessedByLayers(
                    "autoconfigure", "actuate", "metrics", "durable", "lifecycle", "dispatch", "link")
            .whereLayer("execute")
            .mayOnlyBeAccessedByLayers(
                    "autoconfigure",
                    "actuate",
                    "metrics",
                    "tracing",
                    "durable",
                    "lifecycle",
                    "dispatch",
                    "link",
                    "failure")
            .whereLayer("zookeeper")
            .mayOnlyBeAccessedByLayers("autoconfigure", "durable")
            .whereLayer("coordination")
            .mayOnlyBeAccessedByLayers("autoconfigure", "lifecycle", "zookeeper")
            .whereLayer("standby")
            .mayOnlyBeAccessedByLayers("autoconfigure", "actuate")
            .whereLayer("fence")
            .mayOnlyBeAccessedByLayers("autoconfigure")
            .whereLayer("jdbc")
            .mayOnlyBeAccessedByLayers("autoconfigure", "durable", "coordination", "fence");

    @ArchTest
    static final ArchRule thereAreNoCircles =
            slices().matching("org.hatask.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule onlyTwoPackagesKnowZooKeeper = noClasses()
            .that()
            .resideOutsideOfPackages("org.hatask.internal.zookeeper", "org.hatask.internal.zookeeper.tasks")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.apache.zookeeper..", "org.apache.curator..");

    @ArchTest
    static final ArchRule ofTheTaskManagerOnlyItsStoreKnowsOurZooKeeper = noClasses()
            .that()
            .resideInAnyPackage("org.hatask.internal.durable", "org.hatask.internal.jdbc.tasks")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.hatask.internal.zookeeper", "org.hatask.internal.zookeeper.tasks");

    @ArchTest
    static final ArchRule onlyFenceAndStoreKnowJdbc = noClasses()
            .that()
            .resideOutsideOfPackages("org.hatask.internal.jdbc.fence", "org.hatask.internal.jdbc.tasks")
            // Knows whether there is a transaction, and when it ends, where the application has any.
            .and()
            .haveNameNotMatching("org\\.hatask\\.durable\\.Transaction(Scope|Observer)(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.springframework.jdbc..", "org.springframework.transaction..");

    @ArchTest
    static final ArchRule onlyMetricsAndTracingKnowMicrometer = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "org.hatask.internal.autoconfigure", "org.hatask.internal.metrics", "org.hatask.internal.tracing")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.micrometer..");

    @ArchTest
    static final ArchRule onlyTheConsoleKnowsSpringSecurity = noClasses()
            .that()
            .resideOutsideOfPackage("org.hatask.internal.console")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.springframework.security..");

    @ArchTest
    static final ArchRule onlyTheAutoConfigurationKnowsBoot = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "org.hatask.internal.autoconfigure",
                    "org.hatask.internal.actuator",
                    "org.hatask.internal.boot4",
                    "org.hatask.test")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.springframework.boot..");

    @ArchTest
    static final ArchRule onlyTheAutoConfigurationConfigures = noClasses()
            .that()
            .resideOutsideOfPackages("org.hatask.internal.autoconfigure", "org.hatask.internal.boot4")
            .should()
            .beAnnotatedWith("org.springframework.context.annotation.Configuration");

    @ArchTest
    static final ArchRule whatUsersImportKnowsNothingBelow = classes()
            .that()
            .resideInAPackage("org.hatask")
            .should()
            .onlyDependOnClassesThat(resideInAnyPackage(
                    "java..", "org.hatask", "org.jspecify..", "org.springframework.core.annotation.."));

    /** An unguarded scheduler silently drops a periodic task that has thrown. */
    @ArchTest
    static final ArchRule everySchedulerIsGuarded = noClasses()
            .that()
            .resideOutsideOfPackage("org.hatask.internal.supervision")
            .should()
            .callCodeUnitWhere(describe(
                    "creates an unguarded scheduler",
                    call -> call.getTargetOwner().isEquivalentTo(Executors.class)
                            ? call.getName().contains("Scheduled")
                            : call.getTargetOwner().isEquivalentTo(ScheduledThreadPoolExecutor.class)
                                    && call.getName().equals("<init>")));

    @ArchTest
    static final ArchRule nobodySleeps = noClasses().should().callMethod(Thread.class, "sleep", long.class);
}
