package com.example.library

import org.assertj.core.api.Assertions.assertThat
import org.hatask.internal.codec.StateFormat
import org.hatask.internal.codec.format.UnknownField
import org.hatask.internal.codec.format.ValueCodecException
import org.hatask.internal.codec.initial.InitialValues
import org.junit.jupiter.api.Test

/** Checks the rule for missing fields and parameters against the code of the real compiler. */
class MissingValuesTest {

    data class AllDefaults(val id: String = "", val new: Int = 1)

    data class Count(val id: String, val new: Int = 1)

    data class Required(val id: String, val new: String)

    data class Nullable(val id: String, val new: String?)

    data class Hidden(val id: String, private val new: String? = null)

    data class Default(val id: String, val new: String? = "A")

    data class Alias(val id: String, val new: String? = id)

    data class NullDefault(val id: String = "", val size: Long, val new: String? = null) {
        constructor(other: Nullable) : this(other.id, 0, other.new)
    }

    class Derived(val id: String) {
        val new: String? = id.takeIf { it.isNotEmpty() }
    }

    class Body {
        var id = ""
        var new = 0
    }

    open class Base(val new: String?)

    class Inherited(val id: String, tray: String? = "A") : Base(tray)

    @JvmInline value class Tray(val name: String)

    data class Wrapped(val id: String, val new: Tray? = null)

    @JvmRecord data class Record(val id: String, val new: String? = "A")

    interface Printer {
        fun inherited(id: String, new: String? = "A")
    }

    open class Tasks : Printer {
        open fun required(id: String, new: String) {}

        open fun nullable(id: String, new: String?) {}

        open fun nullDefault(id: Long = 1, new: String? = null) {}

        open suspend fun suspending(id: Long, new: String? = null) {}

        open fun default(id: Long, new: String? = "A") {}

        open fun alias(id: String, new: String? = id) {}

        override fun inherited(id: String, new: String?) {}
    }

    /** Returns what the property `new` gets. */
    private inline fun <reified T> read(): Any? = try {
        val values = StateFormat(1024, listOf()).values(mapOf("value" to T::class.java), javaClass)
        val json = if (T::class == NullDefault::class) """[{"id":"a","size":1}]""" else """[{"id":"a"}]"""
        val value = values.with(UnknownField.Policy.REFUSE).read(json.toByteArray(), null)[0]
        T::class.java.getDeclaredField("new").apply { isAccessible = true }.get(value)
    } catch (e: ValueCodecException) {
        assertThat(e).hasMessageStartingWith("value.new is missing")
        "refused"
    }

    @Test
    fun `a property gets its constant if the class has a constructor without arguments`() {
        assertThat(listOf(read<AllDefaults>(), read<Body>())).containsExactly(1, 0)
    }

    @Test
    fun `a nullable property without another default gets null`() {
        assertThat(listOf(read<Nullable>(), read<NullDefault>(), read<Hidden>(), read<Wrapped>()))
            .containsExactly(null, null, null, null)
    }

    @Test
    fun `any other missing property is unreadable`() {
        assertThat(listOf(read<Count>(), read<Required>(), read<Default>(), read<Alias>())).containsOnly("refused")
        assertThat(listOf(read<Derived>(), read<Inherited>(), read<Record>())).containsOnly("refused")
    }

    @Test
    fun `only a nullable parameter without another default may be missing`() {
        val functions = Tasks::class.java.declaredMethods.filterNot { it.isSynthetic }

        assertThat(functions.filter { InitialValues.mayBeMissing(it, 1) }.map { it.name })
            .containsExactlyInAnyOrder("nullable", "nullDefault", "suspending")
    }
}
