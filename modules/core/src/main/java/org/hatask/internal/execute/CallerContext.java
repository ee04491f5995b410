package org.hatask.internal.execute;

/**
 * What the application wants its tasks to know of their caller beside the arguments, such as a tenant or a locale. It travels as
 * text, with direct calls and in the records of durable tasks.
 */
public interface CallerContext {

    /** The application names nothing. */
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

    /** Longest text of it. */
    int MAX_LENGTH = 8000;

    /**
     * What the calling thread has of it: one line of printable ASCII, empty when it has nothing.
     *
     * @throws org.hatask.TaskRejectedException when it is longer than {@link #MAX_LENGTH}
     */
    String capture(String taskName);

    /** Sets the captured values on the current thread, before an attempt. */
    void restore(String captured);

    /** Removes all values from the current thread, after every attempt. */
    void clear();
}
