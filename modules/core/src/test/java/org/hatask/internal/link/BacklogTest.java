package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BacklogTest {

    private static final long MEBIBYTE = 1 << 20;

    private final Backlog backlog = new Backlog(64 * MEBIBYTE);
    private final Backlog.Account greedy = account("greedy");
    private final Backlog.Account modest = account("modest");

    private Backlog.Account account(String node) {
        return backlog.of(new Handshake.Peer(node, node + "-1"));
    }

    private static int takeAll(Backlog.Account account) {
        int taken = 0;
        while (account.take(MEBIBYTE)) {
            taken++;
        }
        return taken;
    }

    @Test
    void whoTakesAllThatHeCanLeavesRoomForOthers() {
        assertThat(takeAll(greedy)).isBetween(60, 64);
        assertThat(takeAll(modest)).isBetween(25, 35);
        assertThat(account("late").take(MEBIBYTE)).isTrue();
    }

    @Test
    void allOfAMessageOrNothingOfItFits() {
        assertThat(greedy.take(64 * MEBIBYTE)).isTrue();
        assertThat(greedy.take(1)).isFalse();

        greedy.giveBack(64 * MEBIBYTE);

        assertThat(greedy.take(65 * MEBIBYTE)).isFalse();
        assertThat(greedy.take(64 * MEBIBYTE)).isTrue();
    }

    @Test
    void whatMustBeKeptIsKeptAndLeavesLessForTheRest() {
        greedy.add(200 * MEBIBYTE);

        assertThat(modest.take(1)).isFalse();

        greedy.giveBack(200 * MEBIBYTE);
        assertThat(modest.take(1)).isTrue();
    }

    @Test
    void aProcessHasOneShareOverAllItsLinks() {
        assertThat(greedy.take(64 * MEBIBYTE)).isTrue();

        assertThat(account("greedy").take(1)).isFalse();
    }
}
