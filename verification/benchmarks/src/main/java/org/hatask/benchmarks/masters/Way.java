package org.hatask.benchmarks.masters;

/** The strategies that ensure a single writer per account. */
enum Way {
    ONE_MASTER("one master"),
    PARTITIONS(LedgerNode.PARTITIONS + " partitions"),
    LOCKS("a row lock per account");

    private final String title;

    Way(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }
}
