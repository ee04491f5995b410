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
import java.util.function.Function;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.support.process.FreePorts;
import org.hibernate.Hibernate;
import org.hibernate.LazyInitializationException;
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

    @Entity
    static class Owner {

        @Id
        private String id;

        @OneToMany(mappedBy = "owner", cascade = CascadeType.ALL, orphanRemoval = true)
        private List<Pet> pets = new ArrayList<>();

        protected Owner() {}

        Owner(String id, String... pets) {
            this.id = id;
            for (String pet : pets) {
                this.pets.add(new Pet(pet, this));
            }
        }

        public String getId() {
            return id;
        }

        public List<Pet> getPets() {
            return pets;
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
            return owner.id + " has "
                    + owner.pets.stream()
                            .map(pet -> pet.id + (pet.owner == owner ? "" : " of another"))
                            .toList();
        }

        @HaTask(role = Role.MASTER)
        public String describe(Pet pet) {
            return pet.id + " of " + pet.owner.getId();
        }

        @HaTask(role = Role.MASTER)
        public Owner find(String id) {
            return register.inSession(entities -> entities.find(Owner.class, id));
        }

        @HaTask(role = Role.MASTER)
        public Owner save(Owner owner) {
            return register.inSession(entities -> entities.merge(owner));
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
    void loadedRelationsReachTheTask(int caller) {
        assertThat(NODES.get(0).getBean(HaCluster.class).isMaster()).isTrue();

        assertThat(register(caller).<String>inSession(entities -> {
                    Owner owner = entities.getReference(Owner.class, "Ann");
                    Hibernate.initialize(owner.getPets());
                    return vet(caller).examine(owner);
                }))
                .isEqualTo("Ann has [Rex, Tom]");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void anUnloadedRelationOfAnArgumentHasItsIdAndThrowsWhenUsed(int caller) {
        Pet pet = register(caller).inSession(entities -> entities.find(Pet.class, "Rex"));
        Owner owner = register(caller).inSession(entities -> entities.find(Owner.class, "Ann"));

        assertThat(vet(caller).describe(pet)).isEqualTo("Rex of Ann");
        assertThatThrownBy(() -> vet(caller).examine(owner))
                .isInstanceOf(LazyInitializationException.class)
                .hasMessageContaining("pets");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void savingAResultWithAnUnloadedRelationKeepsTheRelation(int caller) {
        Owner found = vet(caller).find("Ann");
        assertThat(Hibernate.isInitialized(found.getPets())).isFalse();

        vet(caller).save(found);

        assertThat(register(caller)
                        .<Integer>inSession(entities -> entities.find(Owner.class, "Ann").pets.size()))
                .isEqualTo(2);
    }
}
