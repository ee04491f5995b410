package org.hatask.benchmarks.masters;

/** How it is made sure that one at a time writes for an account. */
enum Way {
    ONE_MASTER("one master"),
    PARTITIONS(LedgerNode.PARTITIONS + " partitions"),
    LOCKS("a lock for each account, by hand");

    private final String title;

    Way(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }
}
