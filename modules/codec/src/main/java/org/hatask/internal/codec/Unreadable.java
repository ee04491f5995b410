package org.hatask.internal.codec;

/** What the application's own objects throw while they are looked at. */
final class Unreadable {

    private Unreadable() {}

    static NotPortableException because(Throwable error) {
        if (error.getClass().getSimpleName().equals("LazyInitializationException")) {
            return new NotPortableException(
                    "is loaded when it is first used, but its session is closed: load it before the call, as with a fetch join",
                    error);
        }
        return new NotPortableException(
                "cannot be read, as that throws " + error.getClass().getName(), error);
    }
}
