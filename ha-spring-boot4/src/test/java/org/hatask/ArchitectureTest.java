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
            .definedBy("org.hatask.autoconfigure")
            .layer("generation")
            .definedBy("org.hatask.boot4")
            .layer("actuate")
            .definedBy("org.hatask.actuate")
            .layer("metrics")
            .definedBy("org.hatask.metrics")
            .layer("tracing")
            .definedBy("org.hatask.tracing")
            .layer("console")
            .definedBy("org.hatask.console")
            .layer("durable")
            .definedBy("org.hatask.durable..")
            .layer("lifecycle")
            .definedBy("org.hatask.lifecycle")
            .layer("dispatch")
            .definedBy("org.hatask.dispatch")
            .layer("link")
            .definedBy("org.hatask.link")
            .layer("failure")
            .definedBy("org.hatask.failure")
            .layer("execute")
            .definedBy("org.hatask.execute..")
            .layer("zookeeper")
            .definedBy("org.hatask.zookeeper")
            .layer("coordination")
            .definedBy("org.hatask.coordination..")
            .layer("standby")
            .definedBy("org.hatask.standby")
            .layer("fence")
            .definedBy("org.hatask.fence")
            .layer("jdbc")
            .definedBy("org.hatask.jdbc")
            .layer("cluster")
            .definedBy("org.hatask.cluster")
            .layer("supervision")
            .definedBy("org.hatask.supervision")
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
            .resideOutsideOfPackages("org.hatask.zookeeper", "org.hatask.durable.zookeeper")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.apache.zookeeper..", "org.apache.curator..");

    @ArchTest
    static final ArchRule ofTheTaskManagerOnlyItsStoreKnowsOurZooKeeper = noClasses()
            .that()
            .resideInAnyPackage("org.hatask.durable", "org.hatask.durable.jdbc")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.hatask.zookeeper", "org.hatask.durable.zookeeper");

    @ArchTest
    static final ArchRule onlyFenceAndStoreKnowJdbc = noClasses()
            .that()
            .resideOutsideOfPackages("org.hatask.fence", "org.hatask.durable.jdbc")
            // Knows whether there is a transaction, and when it ends, where the application has any.
            .and()
            .haveNameNotMatching("org\\.hatask\\.durable\\.Transaction(Scope|Observer)(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.springframework.jdbc..", "org.springframework.transaction..");

    @ArchTest
    static final ArchRule onlyMetricsAndTracingKnowMicrometer = noClasses()
            .that()
            .resideOutsideOfPackages("org.hatask.autoconfigure", "org.hatask.metrics", "org.hatask.tracing")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.micrometer..");

    @ArchTest
    static final ArchRule onlyTheConsoleKnowsSpringSecurity = noClasses()
            .that()
            .resideOutsideOfPackage("org.hatask.console")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.springframework.security..");

    @ArchTest
    static final ArchRule onlyTheAutoConfigurationKnowsBoot = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "org.hatask.autoconfigure", "org.hatask.actuate", "org.hatask.boot4", "org.hatask.test")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.springframework.boot..");

    @ArchTest
    static final ArchRule onlyTheAutoConfigurationConfigures = noClasses()
            .that()
            .resideOutsideOfPackages("org.hatask.autoconfigure", "org.hatask.boot4")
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
            .resideOutsideOfPackage("org.hatask.supervision")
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
