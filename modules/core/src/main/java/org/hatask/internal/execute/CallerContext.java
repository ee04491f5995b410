package org.hatask.internal.execute;

/**
 * Propagates thread-bound values, such as a tenant or a locale, from a caller to its task. The values are serialized as
 * text, which is sent with direct calls and stored with durable tasks.
 */
public interface CallerContext {

    /** Propagates nothing. */
    CallerContext NONE = new CallerContext() {
        @Override
        public String capture(String taskName) {
            return "";
        }

        @Override
        public void restore(String captured) {}

        @Override
        public void clear() {}
    };

    /** The maximum length of the serialized context, in characters. */
    int MAX_LENGTH = 8000;

    /**
     * Returns the current thread's values as one line of printable ASCII, or an empty string if there are none.
     *
     * @throws org.hatask.TaskRejectedException if the text is longer than {@link #MAX_LENGTH}
     */
    String capture(String taskName);

    /** Sets the captured values on the current thread, before an attempt. */
    void restore(String captured);

    /** Removes all values from the current thread, after every attempt. */
    void clear();
}
