package org.hatask.internal.execute;

import org.hatask.HaException;

/** Fails a parent that submits tasks in a way that leaves some of them outside its batch. A retry would submit those tasks again. */
public final class LostChildrenException extends HaException {

    public LostChildrenException(String problem, String remedy) {
        super(problem, remedy, null);
    }
}
