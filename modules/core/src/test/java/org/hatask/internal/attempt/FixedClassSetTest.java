package org.hatask.internal.attempt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.vendor.client.Vendor;
import com.vendor.model.Model;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.hatask.HaTask;
import org.hatask.RemoteTaskException;
import org.hatask.TaskArgumentException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.validation.BindException;

/** Input cannot make a node create, initialize or call a class outside the application's packages and the signature. */
class FixedClassSetTest {

    record Envelope(Model.@Nullable Stranger stranger, Model.@Nullable Client client) {}

    public static class WithGetter {
        public String getValue() {
            Vendor.RAN.add("getValue");
            return "value";
        }
    }

    static class Desk {

        @HaTask
        public void any(Object value) {}

        @HaTask
        public void tree(JsonNode tree) {}

        @HaTask
        public void animal(Model.Animal animal, Object other) {}

        @HaTask
        public void report(Throwable error) {}
    }

    private static final TaskDefinition ANY = Tasks.of(Desk.class, "any");
    private static final TaskDefinition TREE = Tasks.of(Desk.class, "tree");

    @AfterEach
    void noForeignCodeRan() {
        List<String> ran = List.copyOf(Vendor.RAN);
        Vendor.RAN.clear();
        assertThat(ran).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'gadget':{}",
                "'gadget':{'.type':'@Gadget'}",
                "'gadgets':[{}]",
                "'list':[{}]",
                "'plugin':{'.type':'@Gadget'}",
                "'any':{'.type':'@Gadget'}",
                "'any':{'.type':'@GadgetKind','.value':'ONE'}",
                "'any':{'.type':'[L@Gadget;','.value':[{}]}",
                "'any':{'.type':'java.lang.Class','.value':'@Gadget'}",
                "'any':{'.type':'java.util.TreeSet','.value':[{'.type':'@Gadget'}]}",
                "'unknown':{},'gadget':{'.ref':6}",
                "'session':{'token':'x'}"
            })
    void theFieldsOfAForeignExceptionOpenNoOtherClass(String member) {
        String error = "{'.type':'@ClientException','.with':['m']," + member + "}";
        String value = "[[{'.type':'java.lang.Error','.with':['m'],'.cause':" + error + "}]]";

        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> Tasks.CODEC.readArguments(ANY, json(value)))
                .withMessageContaining("neither in the task's signature");
        assertThat(readError("ClientException", error)).isInstanceOf(RemoteTaskException.class);
    }

    @Test
    void aForeignExceptionDoesNotOpenItsPackageForLaterValues() {
        String error = "{'.type':'java.lang.Error','.with':['m'],'.cause':{'.type':'@ClientException','.with':['m']}}";
        Tasks.CODEC.readArguments(ANY, json("[" + error + "]"));

        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> Tasks.CODEC.readArguments(ANY, json("[[" + error + ",{'.type':'@Gadget'}]]")));
    }

    @Test
    void aForeignExceptionArrivesWithTypeMessageCauseAndPlainFields() {
        Vendor.ClientException error = new Vendor.ClientException("m", new IOException("io"));
        error.addSuppressed(new IllegalStateException("later"));
        TaskDefinition report = Tasks.of(Desk.class, "report");

        for (Object arrived : List.of(copy(error), copy(report, error)[0])) {
            assertThat(arrived).isInstanceOfSatisfying(Vendor.ClientException.class, copy -> {
                assertThat(copy).hasMessage("m").hasRootCauseMessage("io");
                assertThat(copy.getSuppressed()).hasSize(1);
                assertThat(copy.code).isEqualTo(7);
                assertThat(copy.severity).isEqualTo(Vendor.Severity.HIGH);
                assertThat(copy.details).isEqualTo(error.details);
                assertThat(copy.session).isNull();
            });
        }
    }

    @Test
    void noMethodOfAForeignExceptionRunsWhileItIsRead() {
        String nosy = "{'.type':'@NosyException','.with':['m'],'.cause':{'.with':['c']},'.trace':[]}";
        String inSet = "[[{'.type':'java.lang.Error','.with':['m'],'.cause':" + nosy
                + "},{'.type':'java.util.HashSet','.value':[{'.ref':4}]}]]";

        assertThat(readError("NosyException", nosy).getClass()).isEqualTo(Vendor.NosyException.class);
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> Tasks.CODEC.readArguments(ANY, json(inSet)))
                .withMessageContaining("library exception");
    }

    @Test
    void aMessageThatIsComputedFromAnOmittedFieldArrives() {
        Throwable jackson = catchThrowable(() -> new ObjectMapper().readValue("{", Map.class));

        assertThat(copy(new Vendor.LenientException()))
                .isInstanceOf(Vendor.LenientException.class)
                .hasMessage("failed in a");
        assertThat(copy(jackson)).hasSameClassAs(jackson).hasMessage(jackson.getMessage());
    }

    @Test
    void anExceptionThatCouldNotBePrintedArrivesAsItsText() {
        Throwable strict = new Vendor.StrictException(new IOException("io"));

        for (Throwable arrived :
                List.of(copy(strict), copy(new Exception("outer", strict)).getCause())) {
            assertThat(arrived)
                    .isInstanceOfSatisfying(
                            RemoteTaskException.class,
                            remote -> assertThat(remote.typeName()).isEqualTo(Vendor.StrictException.class.getName()))
                    .hasMessageContaining("failed in a")
                    .hasCauseInstanceOf(IOException.class);
        }
    }

    @Test
    void theErrorsOfABindExceptionArrive() {
        BindException error = new BindException(new WithGetter(), "form");
        error.reject("closed", "The form is closed");

        assertThat(copy(error)).isInstanceOf(BindException.class).hasMessage(error.getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s", "[%s]", "{'.type':'java.util.LinkedHashMap','.value':['a',%s]}"})
    void aJsonTreeCallsNoGetter(String around) {
        String tree = "[" + around.formatted("{'.type':'" + WithGetter.class.getName() + "'}") + "]";

        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> Tasks.CODEC.readArguments(TREE, json("[" + tree + "]")));
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> Tasks.CODEC.readArguments(
                        ANY, json("[{'.type':'" + JsonNode.class.getName() + "','.value':" + tree + "}]")));
    }

    @Test
    void anObjectInAJsonTreeIsRefusedByTheSender() {
        JsonNode tree = JsonNodeFactory.instance.objectNode().putPOJO("a", new Model.Collar(3));

        assertThatExceptionOfType(TaskArgumentException.class)
                .isThrownBy(() -> copy(TREE, tree))
                .withMessageContaining("putPOJO");
    }

    @Test
    void aDeclaredTypeAllowsItsSubtypesAndTheirFieldsButNotItsPackage() {
        TaskDefinition animal = Tasks.of(Desk.class, "animal");
        Model.Dog dog = new Model.Dog(new Model.Collar(3));

        assertThat(copy(animal, dog, dog)).containsExactly(dog, dog);
        assertThatExceptionOfType(TaskArgumentException.class)
                .isThrownBy(() -> copy(animal, dog, new Model.Stranger("x")))
                .withMessageContaining("@AutoConfigurationPackage");
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() ->
                        Tasks.CODEC.readArguments(animal, json("[null,{'.type':'com.vendor.model.Model$Stranger'}]")));
    }

    @Test
    void aClassOfTheApplicationAllowsTheValuesThatItsFieldsDeclareAndNoMore() {
        Envelope envelope = new Envelope(new Model.Stranger("x"), null);
        String named = "{'.type':'" + Envelope.class.getName() + "'";

        assertThat(copy(ANY, envelope)).containsExactly(envelope);
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> Tasks.CODEC.readArguments(
                        ANY, json("[[" + named + "},{'.type':'com.vendor.model.Model$Stranger'}]]")))
                .withMessageContaining("neither in the task's signature");
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> Tasks.CODEC.readArguments(ANY, json("[" + named + ",'client':{}}]")))
                .withMessageContaining("Client.worker is a java.lang.Thread");
    }

    private static Object[] copy(TaskDefinition task, Object... arguments) {
        return Tasks.CODEC.readArguments(task, Tasks.CODEC.writeArguments(task, arguments));
    }

    private static Throwable copy(Throwable error) {
        return Tasks.CODEC
                .readError(ANY, Tasks.CODEC.writeError(ANY, Outcome.Failed.of(error)), "n2")
                .error();
    }

    private static Throwable readError(String type, String error) {
        return Tasks.CODEC
                .readError(ANY, json("[['@" + type + "'],'m'," + error + "]"), "n2")
                .error();
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').replace("@", "com.vendor.client.Vendor$").getBytes(UTF_8);
    }
}
