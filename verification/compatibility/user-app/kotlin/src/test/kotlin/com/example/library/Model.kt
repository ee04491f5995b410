package com.example.library

import kotlin.properties.Delegates

@JvmInline value class BookId(val value: Long)

@JvmInline value class Isbn(val text: String)

data class Book(val id: BookId, val isbn: Isbn?, val tags: Set<String> = emptySet(), val lookup: Lookup = Missing)

sealed class Lookup {
    var count = 0
}

object Missing : Lookup()

object Absent : Lookup()

data class Found(val title: String) : Lookup()

sealed interface Loan {
    data object Returned : Loan

    data class Open(val days: UInt) : Loan

    companion object Unknown : Loan
}

val byLength = compareBy<String> { it.length }

enum class Genre { CRIME, POETRY }

/** Looks like an object to reflection, but is an ordinary class. */
class Shelf private constructor() {
    var label = ""

    companion object {
        @JvmField val INSTANCE = Shelf()

        fun labelled(text: String) = Shelf().apply { label = text }
    }
}

object Closed : RuntimeException("closed")

class Overdue(val books: List<Book>, val fee: Pair<Int, String>) : Exception("overdue")

class Reader(val name: String, settings: Map<String, Any>) {
    val greeting by lazy { "Hello $name" }
    val city: String by settings
    var age: Int by Delegates.notNull()
    var changes = 0
    var mail: String by Delegates.observable("") { _, _, _ -> changes++ }
    lateinit var card: String

    fun hasCard() = ::card.isInitialized
}
