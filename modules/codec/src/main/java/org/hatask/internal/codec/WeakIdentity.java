package org.hatask.internal.codec;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import org.jspecify.annotations.Nullable;

/** A map key that compares its object by identity, and does not keep that object alive. */
final class WeakIdentity extends WeakReference<Object> {

    private final int hash;

    WeakIdentity(Object object, @Nullable ReferenceQueue<Object> queue) {
        super(object, queue);
        this.hash = System.identityHashCode(object);
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        Object object = get();
        return other == this || (object != null && other instanceof WeakIdentity that && that.refersTo(object));
    }
}
