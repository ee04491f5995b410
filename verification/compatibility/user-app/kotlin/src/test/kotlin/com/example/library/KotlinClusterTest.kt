package com.example.library

import java.io.IOException
import java.util.concurrent.TimeUnit.SECONDS
import kotlin.time.Duration.Companion.seconds
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.Deferred
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.asCoroutineDispatcher
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.awaitility.Awaitility.await
import org.hatask.HaException
import org.hatask.HaTask
import org.hatask.HaTaskTimeoutException
import org.hatask.HaTasks
import org.hatask.OffRole
import org.hatask.Role
import org.hatask.TaskArgumentException
import org.hatask.test.HaClusterTest
import org.hatask.test.HaTestCluster
import org.junit.jupiter.api.BeforeAll
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.TestInstance
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.api.assertThrows
import org.springframework.core.NestedExceptionUtils
import org.springframework.jdbc.core.JdbcTemplate
import reactor.core.scheduler.Schedulers

/** Calls Kotlin tasks from both nodes. The master is n2, so a call from n1 is remote and a call from n2 is local. */
@HaClusterTest(nodes = 2, properties = ["ha.task-store.type=jdbc"])
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
class KotlinClusterTest {

    private lateinit var cluster: HaTestCluster

    @BeforeAll
    fun share(cluster: HaTestCluster) {
        this.cluster = cluster
    }

    private inline fun <reified T : Any> bean(node: String = "n1"): T = cluster.node(node).bean(T::class.java)

    private fun withCatalog(test: Catalog.() -> Unit) = listOf("n1", "n2").forEach { bean<Catalog>(it).test() }

    private fun withDesk(test: suspend Desk.(String) -> Unit) =
        listOf("n1", "n2").forEach { runBlocking { bean<Desk>(it).test(it) } }

    private fun same(actual: Any?, expected: Any?) {
        assertThat(actual).isEqualTo(expected)
    }

    private fun awaitEvent(event: String) = await().atMost(60, SECONDS).until { event in events }

    @Test
    fun `values of the standard library arrive equal`() = withCatalog {
        val values = listOf(
            emptyList<Int>(), emptySet<Int>(), emptyMap<Int, Int>(), listOf(1), listOf(1, null), setOf(1, 2),
            mapOf(1 to 2), buildList { add(1) }, buildList<Int> {}, buildSet { add(1) }, buildMap { put(1, 2) },
            buildMap { put(1, 2) }.keys, buildMap { put(1, 2) }.entries, buildList { add(1); add(2) }.subList(0, 1),
            ArrayDeque(listOf(1, 2)), intArrayOf(1, 2).asList(), arrayOf("a").asList(), listOf(1, 2).asReversed(),
            mapOf(1 to 2).withDefault { 0 }, mutableMapOf(1 to 2).withDefault { 0 }, Genre.entries,
            sortedSetOf(reverseOrder(), 1, 2), sortedSetOf(byLength, "a"),
            1 to "a", Triple(1L, Missing, null), setOf(1 to 2, 3 to 4), listOf("a").withIndex().toList(),
            1..3, 1L..<3L, 'a'..'c', 9 downTo 1 step 2, 1u..2u, 0.5..1.5, "a".."c", IntRange.EMPTY,
            Unit, Result.success(1), 90.seconds, 1u, ULong.MAX_VALUE, 1.toUByte(), 1.toUShort(),
            BookId(1), listOf(Isbn("x")), Book(BookId(1), null), Loan.Open(3u),
        )
        values.forEach { same(echo(it), it) }
        same(names(emptyList()), emptyList<String>())
        same(names(buildList { add("a") }), listOf("a"))
        same(deque(ArrayDeque(listOf(Book(BookId(1), Isbn("x"))))).removeFirst().isbn, Isbn("x"))
        same((echo(Regex("a+", RegexOption.IGNORE_CASE).also { it.options }) as Regex).matches("AA"), true)
    }

    @Test
    fun `Uuid arrives equal where Kotlin has it`() = withCatalog {
        if (KotlinVersion.CURRENT.isAtLeast(2, 1)) {
            val companion = Class.forName("kotlin.uuid.Uuid").getField("Companion").get(null)
            val uuid = companion.javaClass.getMethod("random").invoke(companion)
            same(echo(listOf(uuid)), listOf(uuid))
        }
    }

    @Test
    fun `objects keep their identity`() = withCatalog {
        listOf(Missing, Loan.Returned, Loan.Unknown, Closed, Unit).forEach {
            assertThat((echo(listOf(it, it)) as List<*>)[1]).isSameAs(it)
        }
        val all = mapOf(BookId(1) to listOf(Missing, Found("a")), BookId(2) to emptyList())
        same(lookups(all), all)
        same((echo(Shelf.labelled("top")) as Shelf).label, "top")
    }

    @Test
    fun `stored data can neither change an object nor name other classes of Kotlin`() {
        val jdbc = bean<JdbcTemplate>()
        fun forge(json: String): Any? {
            val tasks = bean<HaTasks>()
            val id = tasks.prepare("catalog.reserve", BookId(1), emptyList<String>()).submit().id()
            tasks.result(id, Lookup::class.java).get()
            same(jdbc.update("update ha_task_history set result = ? where id = ?", json, id), 1)
            return runCatching { tasks.result(id, Any::class.java).get() }.getOrElse { it.cause }
        }
        assertThat(forge("""[{".type":"com.example.library.Absent","count":7}]""")).isSameAs(Absent)
        same(Absent.count, 0)
        assertThat(forge("""[{".type":"kotlin.io.FileTreeWalk"}]""") as HaException).hasMessageContaining("not allowed")
    }

    @Test
    fun `delegated and lateinit properties work on the copy`() = withCatalog {
        val copy = reader(Reader("Ann", mapOf("city" to "Oslo")).apply { age = 7 })
        copy.mail = "ann@example.com"
        same(listOf(copy.greeting, copy.city, copy.age, copy.changes, copy.hasCard()), listOf("Hello Ann", "Oslo", 7, 1, false))
    }

    @Test
    fun `code is refused as an argument`() = withCatalog {
        assertThrows<TaskArgumentException> { echo(sequenceOf(1)) }
    }

    @Test
    fun `value classes are parameters and results`() = withCatalog {
        same(next(BookId(1), Isbn("ab"), BookId(10), 100.seconds), BookId(113))
        same(next(BookId(1), null, null, 0.seconds), BookId(1))
        same(parse("7").getOrNull(), 7)
        assertThat(parse("x").exceptionOrNull()).isInstanceOf(NumberFormatException::class.java)
    }

    @Test
    fun `a task has the name in the source code`() = withCatalog {
        same(taskName(BookId(1)), "catalog.taskName")
    }

    @Test
    fun `default arguments and default methods are dispatched`() = withCatalog {
        same(page(size = 5), "catalog.page 1/5")
        same(Catalog::class.java.getMethod("page").invoke(this), "catalog.page 1/20")
        same(bean<Greeter>().greet(), "you from defaultGreeter.greet")
        same(bean<DefaultGreeter>().greet("me"), "me from defaultGreeter.greet")
        same(runBlocking { bean<Greeter>().greetAll(listOf(Isbn("x"))) }, Isbn("x") to "defaultGreeter.greetAll")
    }

    @Test
    fun `a suspend function may implement a generic interface`() = withDesk { node ->
        val handler: Handler<Found> = bean<FoundHandler>(node)
        same(handler.handle(Found("x ")), Found("x foundHandler.handle"))
        same(bean<FoundHandler>(node).handle(Found("x ")).title, "x foundHandler.handle")
    }

    @Test
    fun `the properties of an annotated class are not tasks`() {
        bean<Desk>("n1").isOpen = false
        same(bean<Desk>("n2").isOpen, true)
    }

    @Test
    fun `exceptions are not wrapped`() = withCatalog {
        assertThrows<IOException> { read() }
        assertThrows<NotImplementedError> { fail(NotImplementedError()) }
        val frames = Closed.stackTrace.toList()
        assertThat(assertThrows<Closed> { fail(Closed) }).isSameAs(Closed)
        same(Closed.stackTrace.toList(), frames)
        val overdue = assertThrows<Overdue> { fail(Overdue(emptyList(), 2 to "EUR")) }
        same(overdue.books to overdue.fee, emptyList<Book>() to (2 to "EUR"))
    }

    @Test
    fun `durable tasks take Kotlin values`() {
        assertThat(bean<Catalog>().reserve(BookId(1), emptyList()).get()).isSameAs(Missing)
        val task = bean<HaTasks>().prepare("catalog.reserve", BookId(4), listOf("new")).submit()
        same(bean<HaTasks>().result(task.id(), Lookup::class.java).get(), Found("4"))
    }

    @Test
    fun `suspend functions return and throw, with and without a suspension`() = withDesk {
        for (pause in 0L..1L) {
            same(find("a", pause), listOf(Found("a"), Missing))
            same(find(null, pause), null)
            same(isbn(Isbn("x"), pause).text, "x")
            same(id(BookId(1), pause), BookId(1))
            same(id(null, pause), null)
            same(parse("7", pause).getOrNull(), 7)
            assertThat(parse("x", pause).exceptionOrNull()).isInstanceOf(NumberFormatException::class.java)
            assertThrows<IOException> { read(pause) }
        }
    }

    @Test
    fun `the context survives a suspension`() = withDesk {
        same(contexts(), listOf("desk.contexts", "desk.contexts"))
        same(nested(), "printer.print for n2")
    }

    @Test
    fun `a skipped suspend function does nothing`() = withDesk { node ->
        same(runCatching { onMaster() }.exceptionOrNull()?.message, if (node == "n2") "ran" else null)
    }

    @Test
    fun `a waiting caller frees its thread, and cancelling the caller cancels the task`() = withDesk { node ->
        coroutineScope {
            // Both coroutines share the single thread of runBlocking.
            val call = launch { hang("call of $node") }
            while ("call of $node started" !in events) delay(10)
            call.cancelAndJoin()
        }
        awaitEvent("call of $node cancelled")
    }

    @Test
    fun `the stop of a suspend function cancels its call`() = withDesk { node ->
        coroutineScope {
            val call = launch { hangInACall("nested call of $node") }
            while ("nested call of $node started" !in events) delay(10)
            call.cancelAndJoin()
        }
        awaitEvent("nested call of $node cancelled")
    }

    @Test
    fun `a timeout cancels the coroutine`() = withDesk { node ->
        assertThrows<HaTaskTimeoutException> { hangBriefly("timeout of $node") }
        awaitEvent("timeout of $node cancelled")
    }

    @Test
    fun `prepare captures calls with value classes and of suspend functions`() {
        val tasks = bean<HaTasks>()
        val reserved = tasks.prepare { bean<Catalog>().reserve(BookId(7), listOf("a")) }.submit()
        val ordered = tasks.prepare { runBlocking { bean<Desk>().order(Isbn("x")) } }.submit()
        same(tasks.result(reserved.id(), Lookup::class.java).get(), Found("7"))
        same(tasks.result(ordered.id(), Book::class.java).get(), Book(BookId(1), Isbn("x")))
    }

    @Test
    fun `a durable suspend function returns its result, also on an event loop`() = withDesk {
        same(order(Isbn("x")), Book(BookId(1), Isbn("x")))
        same(withContext(Schedulers.parallel().asCoroutineDispatcher()) { order(Isbn("y")) }.isbn, Isbn("y"))
    }

    @Test
    fun `a durable suspend function without a result returns once it is stored, and can be cancelled`() {
        runBlocking { bean<Desk>().hangDurably("durable") }
        awaitEvent("durable started")
        with(bean<HaTasks>()) { cancel(list("desk.hangDurably", emptySet(), 1).single().id()) }
        awaitEvent("durable cancelled")
    }

    @Test
    fun `a reactive transaction spans the suspend function`() = withDesk {
        val steps = setOf("begin", "commit", "rollback")
        events.removeAll(steps)
        same(lend(true), true)
        assertThrows<IllegalStateException> { lend(false) }
        same(events.filter { it in steps }, listOf("begin", "commit", "begin", "rollback"))
    }

    @Test
    fun `scheduled suspend functions run once per cluster`() {
        await().atMost(60, SECONDS).until {
            events.count { it.startsWith("desk.stored") } >= 2 && events.count { it.startsWith("desk.frequent") } >= 2
        }
        assertThat(events.filter { it.startsWith("desk.stored") }).allMatch { "durable=true" in it }
        assertThat(events.filter { it.startsWith("desk.frequent") }).allMatch { "durable=true" in it }
    }

    class FinalClass : Runnable {
        @HaTask override fun run() {}
    }

    open class FinalFunction {
        @HaTask fun run() {}
    }

    open class ReturnsFlow {
        @HaTask open fun run(): Flow<Int> = flowOf(1)
    }

    open class ReturnsDeferred {
        @HaTask open fun run(): Deferred<Int> = CompletableDeferred(1)
    }

    open class TakesFunction {
        @HaTask open fun run(callback: () -> Unit) {}
    }

    open class GenericWithValueClass : Handler<Isbn> {
        @HaTask override suspend fun handle(value: Isbn) = value
    }

    open class SkipsResult {
        @HaTask(role = Role.MASTER, offRole = OffRole.SKIP) open fun run(): String = ""
    }

    open class SkipsResultSuspending {
        @HaTask(role = Role.MASTER, offRole = OffRole.SKIP) open suspend fun run(): Int = 1
    }

    @Test
    fun `functions that cannot be tasks are refused when their bean is created`() {
        mapOf(
            FinalClass::class to "kotlin-spring",
            FinalFunction::class to "kotlin-spring",
            ReturnsFlow::class to "Flow, which is bound to its process",
            ReturnsDeferred::class to "Deferred, which is bound to its process",
            TakesFunction::class to "is a function",
            GenericWithValueClass::class to "implements a generic function",
            SkipsResult::class to "a skipped call has no",
            SkipsResultSuspending::class to "a skipped call has no",
        ).forEach { (type, text) ->
            val error = assertThrows<Exception> { cluster.node("n1").context().autowireCapableBeanFactory.createBean(type.java) }
            val cause = NestedExceptionUtils.getMostSpecificCause(error) as HaException
            assertThat("${cause.message} ${cause.remedy()}").contains(text)
        }
    }
}
