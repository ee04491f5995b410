package org.hatask.annotations;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.Transient;
import org.springframework.data.domain.AbstractAggregateRoot;

/** An entity that publishes events through Spring Data, and while JPA flushes. */
@Entity
public class Purchase extends AbstractAggregateRoot<Purchase> {

    @Id
    private String id;

    @Transient
    private Runnable onInsert = () -> {};

    protected Purchase() {}

    Purchase(String id, Runnable onInsert) {
        this.id = id;
        this.onInsert = onInsert;
    }

    Purchase with(Object event) {
        return andEvent(event);
    }

    @PostPersist
    void inserted() {
        onInsert.run();
    }
}
