package org.hatask.internal.codec;

/**
 * A type of the JDK that can travel. Its own fields are closed to others, so each is known by name.
 *
 * @param name by which the bytes tell it
 * @param key the class by which its shape is kept; for those that the JDK hides, one of them
 * @param isImmutable whether nobody can change its values
 * @param maker makes its shape
 */
record JdkType(String name, Class<?> key, boolean isImmutable, Maker maker) {

    /** Makes the shape where this type is declared. */
    interface Maker {
        Shape make(Shapes shapes, DeclaredType declared);
    }
}
