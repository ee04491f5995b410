package org.hatask.benchmarks.masters;

/** The strategies that ensure a single writer per account. */
enum WriteStrategy {
    ONE_MASTER("one master"),
    PARTITIONS(LedgerNode.PARTITIONS + " partitions"),
    LOCKS("a row lock per account");

    private final String title;

    WriteStrategy(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }
}
