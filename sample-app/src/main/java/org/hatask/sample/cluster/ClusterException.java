package org.hatask.sample.cluster;

/** The cluster of processes is not as it should be; the message is for the person at the terminal. */
class ClusterException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ClusterException(String message) {
        super(message);
    }
}
