package org.hatask.benchmarks.durable;

import java.util.Locale;

/** The kinds of tasks and submissions whose throughput is measured. */
enum Load {
    TRANSACTIONAL("submitted in a transaction, and writing in their own"),
    /** A library that cannot join tasks runs {@link #TRANSACTIONAL} instead. */
    BULK("submitted in a transaction, and writing in bulk"),
    PLAIN("plain tasks"),
    IN_TRANSACTION("submitted in a transaction with a business row"),
    WRITING("writing one row in their own transaction"),
    LIMITED("under eight independent limits");

    private final String title;

    Load(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** Returns whether each task inserts a row. */
    boolean writes() {
        return this == TRANSACTIONAL || this == BULK || this == WRITING;
    }

    /** Returns the name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
