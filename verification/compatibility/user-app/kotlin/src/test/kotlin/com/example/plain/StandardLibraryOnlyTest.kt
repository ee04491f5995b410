package com.example.plain

import java.io.File
import org.assertj.core.api.Assertions.assertThat
import org.hatask.HaException
import org.hatask.HaTask
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.springframework.boot.autoconfigure.SpringBootApplication
import org.springframework.boot.runApplication
import org.springframework.core.NestedExceptionUtils
import org.springframework.stereotype.Service

@SpringBootApplication
class PlainApplication

@JvmInline value class Id(val value: Int)

object Nobody

@Service
class People {
    @HaTask
    fun find(id: Id, names: List<String>): Pair<Any, List<String>> = Nobody to buildList { addAll(names) }
}

open class Suspending {
    @HaTask open suspend fun run() {}
}

fun main() {
    runApplication<PlainApplication>("--ha.standalone=true", "--spring.main.web-application-type=none").use { context ->
        println("equal: " + (context.getBean(People::class.java).find(Id(1), listOf("a")) == Nobody to listOf("a")))
        val error = runCatching { context.beanFactory.createBean(Suspending::class.java) }.exceptionOrNull()!!
        println((NestedExceptionUtils.getMostSpecificCause(error) as HaException).remedy())
    }
}

class StandardLibraryOnlyTest {

    @Test
    @Timeout(180)
    fun `only suspend functions need kotlin-reflect and coroutines`() {
        val classPath = System.getProperty("java.class.path").split(File.pathSeparator)
            .filterNot { "kotlin-reflect" in it || "kotlinx-coroutines" in it }
            .joinToString(File.pathSeparator)
        val java = "${System.getProperty("java.home")}/bin/java"
        val process = ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp", classPath, "com.example.plain.StandardLibraryOnlyTestKt")
            .redirectErrorStream(true)
            .start()

        assertThat(process.inputReader().readText())
            .contains("equal: true", "Add the dependency org.jetbrains.kotlinx:kotlinx-coroutines-reactor")
    }
}
