package org.hatask;

import org.jspecify.annotations.Nullable;

/**
 * Reports that the arguments of a call are too large or cannot be serialized, for example because a field of type {@code Object} holds a
 * stream. The message names the argument and the field. The outcome is {@link TaskOutcome#NOT_RUN}.
 *
 * <p>Arguments are copied for every call, so this exception also occurs when the task would have run on the calling node.
 *
 * <p>A value is also rejected if deserializing it would be too expensive: a number with more than 1,000 digits or an exponent beyond
 * 10,000, a {@code Pattern} with more than 5,000 characters or {@code CANON_EQ}, a set element or map key with more than 5 million
 * objects in its collections and records, or a set or map in which many thousands of keys have the same hash code.
 *
 * <p>HA Task does not use Java serialization, but it respects these methods, except in exceptions and JPA entities.
 * They also run on the sending node, so a value that they reject is refused before it is sent or stored.
 *
 * <ul>
 *   <li>With {@code readResolve}, the task gets the object that the method returns. The value is refused if that object
 *       is part of a cycle, as is an array that contains itself.
 *   <li>{@code readObject} runs after the fields are set, and can restore transient fields. It is skipped if it needs
 *       other data than the fields. In a class without transient fields, only an {@code InvalidObjectException} rejects
 *       the value.
 *   <li>A value with data in transient fields is refused if it has {@code writeExternal}, or a {@code writeObject} that
 *       writes more than {@code defaultWriteObject}, like Guava's {@code ArrayListMultimap}. So is a value with
 *       transient fields and {@code writeReplace}, like Joda-Time's {@code DateTime}. Pass its content instead. A
 *       library's collection with such state arrives as a JDK collection if the declared type allows that, as
 *       {@code List} does.
 * </ul>
 *
 * <p>These values have their own rules:
 *
 * <ul>
 *   <li>A constructor runs only for a record, for MyBatis-Plus's {@code Model}, and for the initial value of a new field.
 *   <li>The only constant of a class without fields and with a private constructor stays the same object, such as
 *       {@code JSONObject.NULL}.
 *   <li>A {@code synchronizedList} arrives as a {@code Vector}.
 *   <li>Your subclass of a JDK collection or map gets its fields, and then its entries without a call of your
 *       {@code add} or {@code put}. It is refused if it would still drop or change an entry.
 *   <li>A wrapper of a sorted set or map, such as {@code unmodifiableSet}, keeps the comparator, and is refused if that
 *       is a lambda. With a library's comparator, or around a descending view, it keeps only the current order.
 *   <li>Any other wrapper or library's map that ignores the case of its keys arrives as Spring's
 *       {@code LinkedCaseInsensitiveMap}, which is modifiable.
 *   <li>A bounded queue is refused, unless it is declared as a {@code Collection}. The same holds for
 *       {@code PriorityBlockingQueue}, {@code DelayQueue}, {@code LinkedTransferQueue} and wrappers of queues.
 *   <li>These values are refused because their copy would differ: a {@code LinkedHashMap} in access order, a view of an
 *       {@code IdentityHashMap}, such a map with immutable keys other than enums, a malformed {@code Locale} such as
 *       {@code Locale.of("pt_BR")}, a {@code SimpleTimeZone}, an IPv6 address with a scope, a {@code Path} of another
 *       file system, and a {@code JsonNode} after {@code putPOJO}.
 *   <li>{@code Properties} with a default that no entry replaces are refused. Copy all {@code stringPropertyNames()} to
 *       an object without defaults.
 *   <li>A generated message of protobuf travels in protobuf's own bytes, so its fields are matched by number, and the
 *       console and a migration see only these bytes. A field or an enum constant that only the sender declares counts
 *       as an unknown field, except with the lite runtime. A {@code DynamicMessage} and a message with extensions are
 *       refused, so pass their {@code toByteArray()}.
 * </ul>
 *
 * <p>A direct call sends a primitive array of more than 32 numbers, and most strings of more than 1,024 characters, as
 * raw bytes, at any depth. Stored values, thrown exceptions and the results of scheduled tasks are always text. As
 * text, a {@code byte} takes 1.33 bytes, a {@code float} 5.33 and a {@code double} 10.67. A {@code short} takes 2 to 7
 * bytes, an {@code int} 2 to 12, and a {@code long} 2 to 21. By default, about four million {@code int}s or two million
 * {@code long}s fit into a direct call.
 */
public class TaskArgumentException extends TaskException {

    /** Creates an exception for a call that was not started. */
    public TaskArgumentException(String message, String task, @Nullable Throwable cause) {
        super(message, task, null, null, TaskOutcome.NOT_RUN, cause);
    }
}
