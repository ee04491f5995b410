package org.hatask.internal.coordination;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who is entitled to the mastership: one way of choosing. {@link MastershipHolder} does the rest, the same for all: it takes,
 * holds, renews and loses the mastership, and does so only under the conditions of the {@link Entitlement} it was given.
 *
 * <p>Every method is called on the loop; answers go through {@link MastershipHolder#entitled},
 * {@link MastershipHolder#notEntitled} and {@link MastershipHolder#handOver}, on it too.
 */
interface Candidacy {

    /** Stands for election with the current session, if it may; if it stands already, anew, behind all others. */
    void stand();

    boolean isStanding();

    /**
     * Whether it may soon lead, for all that is known. Only a few of many do, and who does not need not prove all the time that its
     * session lives: should it win all the same, it begins when it has proved that.
     */
    boolean mayLeadSoon();

    /** What must hold as long as it stands, empty when there is nothing yet. */
    List<Write> guards();

    /** Does not stand any more. */
    void withdraw();

    /** Regularly while connected, to see whether it takes part at all. */
    void check();

    /** The cluster or the operators' orders have changed, or may have. */
    void reconsider();

    /** As long as it is not null, another node that can lead shall. */
    void standAside(@Nullable String why);

    /** This node was deposed by others although it lives; {@link #stand} follows. */
    void deposed();

    /** This node gave the mastership back because it could not fill it. */
    void gaveBack();
}
