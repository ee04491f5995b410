package com.example.library

import java.io.IOException
import java.util.concurrent.CompletableFuture
import java.util.concurrent.CopyOnWriteArrayList
import kotlin.time.Duration
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.delay
import kotlinx.coroutines.reactor.awaitSingle
import kotlinx.coroutines.withContext
import org.hatask.Delivery.DURABLE
import org.hatask.HaTask
import org.hatask.OffRole
import org.hatask.Role.MASTER
import org.hatask.Role.WORKER
import org.hatask.TaskContext
import org.slf4j.MDC
import org.springframework.boot.autoconfigure.SpringBootApplication
import org.springframework.context.annotation.Bean
import org.springframework.scheduling.annotation.EnableScheduling
import org.springframework.scheduling.annotation.Scheduled
import org.springframework.stereotype.Service
import org.springframework.transaction.ReactiveTransactionManager
import org.springframework.transaction.TransactionDefinition
import org.springframework.transaction.annotation.EnableTransactionManagement
import org.springframework.transaction.annotation.Transactional
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager
import org.springframework.transaction.reactive.GenericReactiveTransaction
import org.springframework.transaction.reactive.TransactionSynchronizationManager
import reactor.core.publisher.Mono

/** The events of all nodes, which share one process. */
val events = CopyOnWriteArrayList<String>()

private fun record(event: String): Mono<Void> = Mono.fromRunnable { events += event }

@SpringBootApplication
@EnableScheduling
@EnableTransactionManagement(proxyTargetClass = true)
class LibraryApplication {

    @Bean
    fun reactiveTransactions(): ReactiveTransactionManager = object : AbstractReactiveTransactionManager() {
        override fun doGetTransaction(manager: TransactionSynchronizationManager) = Any()

        override fun doBegin(manager: TransactionSynchronizationManager, transaction: Any, definition: TransactionDefinition) =
            record("begin")

        override fun doCommit(manager: TransactionSynchronizationManager, status: GenericReactiveTransaction) =
            record("commit")

        override fun doRollback(manager: TransactionSynchronizationManager, status: GenericReactiveTransaction) =
            record("rollback")
    }
}

interface Greeter {
    @HaTask(role = MASTER)
    fun greet(name: String = "you"): String = "$name from ${TaskContext.current().task()}"

    @HaTask(role = MASTER)
    suspend fun greetAll(names: List<Isbn>): Pair<Isbn, String> = names[0] to TaskContext.current().task()
}

@Service
class DefaultGreeter : Greeter

interface Handler<T> {
    suspend fun handle(value: T): T
}

@Service
class FoundHandler : Handler<Found> {
    @HaTask(role = MASTER)
    override suspend fun handle(value: Found) = Found(value.title + TaskContext.current().task())
}

@Service
@HaTask(role = MASTER)
class Catalog {
    fun echo(value: Any?): Any? = value

    fun names(names: List<String>): List<String> = names

    fun lookups(all: Map<BookId, List<Lookup>>): Map<BookId, List<Lookup>> = all

    fun deque(books: ArrayDeque<Book>): ArrayDeque<Book> = books

    fun reader(reader: Reader): Reader = reader

    fun next(id: BookId, isbn: Isbn?, other: BookId?, time: Duration): BookId =
        BookId(id.value + (isbn?.text?.length ?: 0) + (other?.value ?: 0) + time.inWholeSeconds)

    fun parse(text: String): Result<Int> = runCatching { text.toInt() }

    internal fun taskName(id: BookId): String = TaskContext.current().task()

    @JvmOverloads
    fun page(number: Int = 1, size: Int = 20): String = "${TaskContext.current().task()} $number/$size"

    fun fail(error: Throwable): Nothing = throw error

    fun read(): String = throw IOException("unreadable")

    @HaTask(delivery = DURABLE)
    fun reserve(id: BookId, tags: List<String>): CompletableFuture<Lookup> =
        CompletableFuture.completedFuture(if (tags.isEmpty()) Missing else Found("${id.value}"))
}

@Service
class Printer {
    @HaTask(role = WORKER)
    suspend fun print(): String = "${TaskContext.current().task()} for ${TaskContext.current().callerNode()}"

    @HaTask(role = WORKER)
    suspend fun hang(name: String) = hangUntilCancelled(name)
}

@Service
@HaTask(role = MASTER)
class Desk(val printer: Printer) {
    var isOpen = true

    suspend fun find(title: String?, pause: Long = 1): List<Lookup>? {
        delay(pause)
        return title?.let { listOf(Found(it), Missing) }
    }

    suspend fun isbn(isbn: Isbn, pause: Long): Isbn = isbn.also { delay(pause) }

    suspend fun id(id: BookId?, pause: Long): BookId? = id.also { delay(pause) }

    suspend fun parse(text: String, pause: Long): Result<Int> = runCatching { text.toInt() }.also { delay(pause) }

    suspend fun read(pause: Long) {
        delay(pause)
        throw IOException("unreadable")
    }

    suspend fun contexts(): List<String?> {
        delay(1)
        return listOf(MDC.get("ha.task.name"), withContext(Dispatchers.IO) { TaskContext.current().task() })
    }

    suspend fun nested(): String = withContext(Dispatchers.Default) { printer.print() }

    suspend fun hang(name: String) = hangUntilCancelled(name)

    suspend fun hangInACall(name: String) = printer.hang(name)

    @HaTask(role = MASTER, timeout = "1s")
    suspend fun hangBriefly(name: String) = hangUntilCancelled(name)

    @HaTask(delivery = DURABLE)
    suspend fun hangDurably(name: String) = hangUntilCancelled(name)

    @HaTask(delivery = DURABLE)
    suspend fun order(isbn: Isbn): Book {
        delay(1)
        return Book(BookId(if (TaskContext.current().isDurable) 1 else 0), isbn)
    }

    @HaTask(role = MASTER, offRole = OffRole.SKIP)
    suspend fun onMaster(): Unit = throw IllegalStateException("ran")

    @Transactional("reactiveTransactions")
    suspend fun lend(succeeds: Boolean): Boolean {
        delay(1)
        check(succeeds)
        return TransactionSynchronizationManager.forCurrentTransaction().awaitSingle().isActualTransactionActive
    }

    @Scheduled(fixedDelay = 1000)
    suspend fun stored() = recordRun()

    @Scheduled(fixedDelay = 200)
    suspend fun frequent() = recordRun()

    private suspend fun recordRun() {
        delay(1)
        with(TaskContext.current()) { events += "${task()} durable=$isDurable caller=${callerNode()}" }
    }
}

private suspend fun hangUntilCancelled(name: String) {
    try {
        events += "$name started"
        awaitCancellation()
    } finally {
        events += "$name cancelled"
    }
}
