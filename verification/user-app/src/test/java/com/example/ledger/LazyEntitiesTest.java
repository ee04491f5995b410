package com.example.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import jakarta.persistence.CascadeType;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.PersistenceContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;

/** A task receives the same lazily loaded Hibernate entities, whether the caller is on the same node (the master) or on another. */
@Timeout(180)
class LazyEntitiesTest {

    private static final List<ConfigurableApplicationContext> NODES = new ArrayList<>();
    private static final AtomicInteger VISITS = new AtomicInteger();

    @Entity
    static class Owner {

        @Id
        private String id;

        @OneToMany(mappedBy = "owner", cascade = CascadeType.ALL)
        private List<Pet> pets = new ArrayList<>();

        protected Owner() {}

        Owner(String id, String... pets) {
            this.id = id;
            for (String pet : pets) {
                this.pets.add(new Pet(pet, this));
            }
        }
    }

    @Entity
    static class Pet {

        @Id
        private String id;

        @ManyToOne(fetch = FetchType.LAZY)
        private Owner owner;

        protected Pet() {}

        Pet(String id, Owner owner) {
            this.id = id;
            this.owner = owner;
        }
    }

    static class Vet {

        private final Register register;

        Vet(Register register) {
            this.register = register;
        }

        @HaTask(role = Role.MASTER)
        public String examine(Owner owner) {
            VISITS.incrementAndGet();
            return owner.id + " has "
                    + owner.pets.stream()
                            .map(pet -> pet.id + (pet.owner == owner ? "" : " of another"))
                            .toList();
        }

        @HaTask(role = Role.MASTER)
        public String describe(Pet pet) {
            return pet.id + " of " + pet.owner.id;
        }

        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 3))
        public Owner find(String id) {
            VISITS.incrementAndGet();
            return register.inSession(entities -> entities.find(Owner.class, id));
        }
    }

    static class Register {

        @PersistenceContext
        private EntityManager entities;

        @Transactional
        public <T> T inSession(Function<EntityManager, T> work) {
            return work.apply(entities);
        }
    }

    @EnableAutoConfiguration
    @Import({Register.class, Vet.class})
    static class Application {}

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        int port = FreePorts.one();
        for (String id : List.of("master", "other")) {
            NODES.add(new SpringApplicationBuilder(Application.class)
                    .properties(
                            "server.port=0",
                            "spring.application.name=vet",
                            "ha.node.id=" + id,
                            "spring.datasource.url=jdbc:h2:mem:vet;DB_CLOSE_DELAY=-1",
                            "spring.jpa.hibernate.ddl-auto=update",
                            "spring.jpa.open-in-view=false",
                            "ha.zookeeper.embedded.port=" + port,
                            "ha.zookeeper.embedded.data-dir=" + directory)
                    .run("--spring.autoconfigure.exclude="));
            await().atMost(Duration.ofSeconds(60)).until(NODES.get(0).getBean(HaCluster.class)::isMaster);
        }
        register(0).inSession(entities -> {
            entities.persist(new Owner("Ann", "Rex", "Tom"));
            return null;
        });
    }

    @AfterAll
    static void stop() {
        for (int i = NODES.size() - 1; i >= 0; i--) {
            NODES.get(i).close();
        }
    }

    private static Register register(int node) {
        return NODES.get(node).getBean(Register.class);
    }

    private static Vet vet(int node) {
        return NODES.get(node).getBean(Vet.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void lazyAssociationsAreLoadedForTheCall(int caller) {
        assertThat(NODES.get(0).getBean(HaCluster.class).isMaster()).isTrue();

        assertThat(register(caller)
                        .<String>inSession(entities -> vet(caller).examine(entities.find(Owner.class, "Ann"))))
                .isEqualTo("Ann has [Rex, Tom]");
        assertThat(register(caller)
                        .<String>inSession(entities -> vet(caller).describe(entities.find(Pet.class, "Rex"))))
                .isEqualTo("Rex of Ann");
        assertThat(register(caller)
                        .<String>inSession(entities -> vet(caller).examine(entities.getReference(Owner.class, "Ann"))))
                .isEqualTo("Ann has [Rex, Tom]");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aDetachedLazyArgumentFailsTheCallBeforeItStarts(int caller) {
        Owner detached = register(caller).inSession(entities -> entities.find(Owner.class, "Ann"));
        int before = VISITS.get();

        assertThatThrownBy(() -> vet(caller).examine(detached))
                .isInstanceOf(TaskArgumentException.class)
                .hasMessageContaining("pets");
        assertThat(VISITS).hasValue(before);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aDetachedLazyResultIsNotRetried(int caller) {
        int before = VISITS.get();

        assertThatThrownBy(() -> vet(caller).find("Ann"))
                .isInstanceOf(TaskResultException.class)
                .hasMessageContaining("pets");
        assertThat(VISITS).hasValue(before + 1);
    }
}
