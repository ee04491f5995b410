package org.hatask.internal.context;

/** Propagates nothing. */
public final class NoContext implements CallerContext {

    @Override
    public String capture(String taskName) {
        return "";
    }

    @Override
    public void restore(String captured) {}

    @Override
    public void clear() {}
}
