package org.hatask.internal.coordination.groups;

import org.hatask.HaException;

/** Fails the startup of a node that the {@link DeclarationGate} does not admit. */
final class ConflictingDeclarationsException extends HaException {

    ConflictingDeclarationsException(String problem, String remedy) {
        super(problem, remedy, null);
    }
}
