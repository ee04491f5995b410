package org.hatask.internal.coordination;

/** A process's way to a {@link SimulatedStore}, and what can happen to it. */
public interface SimulatedWay {

    Store store();

    void start();

    /** Ends the session, as an orderly stop does. */
    void close();

    /** The process has died: whoever it was connected to sees that, but its session lives on. */
    void died();

    /** The connection breaks and both ends notice. */
    void cut();

    void setUnreachable(boolean now);

    /** Nothing gets through. What was sent comes late, or never when one end gives the connection up before. */
    void setSilent(boolean now);
}
