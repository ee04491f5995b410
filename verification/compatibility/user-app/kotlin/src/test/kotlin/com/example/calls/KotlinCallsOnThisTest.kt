package com.example.calls

import java.time.Duration
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThatNoException
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.hatask.Balance
import org.hatask.Delivery
import org.hatask.HaTask
import org.hatask.Role
import org.hatask.internal.definition.TaskDefaults
import org.hatask.internal.definition.TaskDefinitionFactory
import org.hatask.internal.definition.TaskOverride
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource

@JvmInline value class Address(val text: String)

open class Desk {
    @HaTask(delivery = Delivery.DURABLE)
    open fun mail(address: String = "everybody") {}

    @HaTask(role = Role.MASTER)
    open suspend fun settle(days: Int = 1) {
        yield()
        if (days > 1) settle(days - 1)
    }
}

open class Healthy(private val self: Desk) : Desk() {
    @HaTask(delivery = Delivery.DURABLE)
    open fun mail(address: Address) = mail(address.text)

    @HaTask(role = Role.MASTER)
    open suspend fun close() = coroutineScope {
        launch { settle() }
        self.mail()
    }

    @HaTask(role = Role.WORKER)
    open suspend fun throughTheProxy(addresses: List<String> = listOf()) {
        self.settle()
        addresses.asSequence().map { self.mail(it) }.count()
        addresses.asSequence().map(self::mail).count()
    }
}

open class WithDefault : Desk() {
    @HaTask(delivery = Delivery.DURABLE)
    open fun book() = mail()
}

open class AfterSuspension : Desk() {
    @HaTask(role = Role.WORKER)
    open suspend fun book() {
        yield()
        helper()
    }

    private suspend fun helper() {
        yield()
        settle()
        yield()
    }
}

open class InCoroutine : Desk() {
    @HaTask
    open suspend fun book() {
        coroutineScope { launch { mail("a") } }
    }
}

open class InLambda : Desk() {
    @HaTask
    open fun book(addresses: List<String>) = addresses.asSequence().map { mail(it) }.count()
}

open class ByReference : Desk() {
    @HaTask
    open fun book(addresses: List<String>) = addresses.asSequence().map(::mail).count()
}

/** Tests the check of calls on `this` against the methods that the Kotlin compiler generates. */
class KotlinCallsOnThisTest {

    private val defaults = TaskDefaults(Duration.ofMinutes(1), Duration.ofSeconds(1), TaskOverride.RetryOverride.NONE)
    private val definitions = TaskDefinitionFactory({ it }, defaults, { it }, { null }, Balance.ROUND_ROBIN, mapOf())

    @Test
    fun `a generated call of a task by itself is accepted`() {
        assertThatNoException().isThrownBy { definitions.checkCallsOnThis("desk", Healthy::class.java, null) }
    }

    @ParameterizedTest
    @ValueSource(
        classes = [WithDefault::class, AfterSuspension::class, InCoroutine::class, InLambda::class, ByReference::class],
    )
    fun `a call through generated code is refused`(type: Class<*>) {
        assertThatThrownBy { definitions.checkCallsOnThis("desk", type, null) }.hasMessageContaining(".book() calls")
    }
}
