package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.internal.link.protocol.Handshake;
import org.junit.jupiter.api.Test;

class LinkMemoryBudgetTest {

    private static final long MEBIBYTE = 1 << 20;

    private final LinkMemoryBudget backlog = new LinkMemoryBudget(64 * MEBIBYTE);
    private final LinkMemoryBudget.PeerAccount greedy = account("greedy");
    private final LinkMemoryBudget.PeerAccount modest = account("modest");

    private LinkMemoryBudget.PeerAccount account(String node) {
        return backlog.account(new Handshake.PeerId(node, node + "-1"));
    }

    private static int takeAll(LinkMemoryBudget.PeerAccount account) {
        int taken = 0;
        while (account.tryReserve(MEBIBYTE)) {
            taken++;
        }
        return taken;
    }

    @Test
    void aGreedyPeerLeavesMemoryForOthers() {
        assertThat(takeAll(greedy)).isBetween(60, 64);
        assertThat(takeAll(modest)).isBetween(25, 35);
        assertThat(account("late").tryReserve(MEBIBYTE)).isTrue();
    }

    @Test
    void allOfAMessageOrNothingOfItFits() {
        assertThat(greedy.tryReserve(64 * MEBIBYTE)).isTrue();
        assertThat(greedy.tryReserve(1)).isFalse();

        greedy.release(64 * MEBIBYTE);

        assertThat(greedy.tryReserve(65 * MEBIBYTE)).isFalse();
        assertThat(greedy.tryReserve(64 * MEBIBYTE)).isTrue();
    }

    @Test
    void aForcedReservationSucceedsAndReducesTheRemainingBudget() {
        greedy.forceReserve(200 * MEBIBYTE);

        assertThat(modest.tryReserve(1)).isFalse();

        greedy.release(200 * MEBIBYTE);
        assertThat(modest.tryReserve(1)).isTrue();
    }

    @Test
    void aProcessHasOneShareOverAllItsLinks() {
        assertThat(greedy.tryReserve(64 * MEBIBYTE)).isTrue();

        assertThat(account("greedy").tryReserve(1)).isFalse();
    }
}
