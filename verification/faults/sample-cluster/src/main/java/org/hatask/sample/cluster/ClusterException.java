package org.hatask.sample.cluster;

/** Reports that the cluster cannot be started or used. The message is printed without a stack trace. */
class ClusterException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    ClusterException(String message) {
        super(message);
    }
}
