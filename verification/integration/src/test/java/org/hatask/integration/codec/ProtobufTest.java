package org.hatask.integration.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.DescriptorProtos.DescriptorProto.ExtensionRange;
import com.google.protobuf.DescriptorProtos.DescriptorProto.ReservedRange;
import com.google.protobuf.DescriptorProtos.FeatureSet;
import com.google.protobuf.DescriptorProtos.UninterpretedOption.NamePart;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Empty;
import com.google.protobuf.Field;
import com.google.protobuf.JavaFeaturesProto;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Type;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.Value;
import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.UnknownField;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Uses protobuf's own messages. {@code ExtensionRange} is {@code ReservedRange} with a third optional field. */
class ProtobufTest {

    private static final ReservedRange RANGE =
            ReservedRange.newBuilder().setEnd(10).build();

    private final StateFormat format = new StateFormat(1024 * 1024, List.of());

    static List<Message> messages() {
        UnknownFieldSet.Field unknown =
                UnknownFieldSet.Field.newBuilder().addVarint(1).build();
        return List.of(
                RANGE,
                ReservedRange.getDefaultInstance(),
                Struct.newBuilder()
                        .putFields(
                                "a",
                                Value.newBuilder()
                                        .setStringValue("b".repeat(2000))
                                        .build())
                        .build(),
                NamePart.newBuilder().setNamePart("without a required field").buildPartial(),
                RANGE.toBuilder()
                        .setUnknownFields(UnknownFieldSet.newBuilder()
                                .addField(99, unknown)
                                .build())
                        .build());
    }

    @ParameterizedTest
    @MethodSource("messages")
    void aMessageArrives(Message message) throws Exception {
        assertThat(format.findProblem("value", message.getClass())).isNull();
        for (StateFormat.Values values :
                List.of(values(message.getClass()), values(Message.class).withRawArrays())) {
            byte[] json = values.write(message);

            assertThat(values.with(UnknownField.Policy.REFUSE).read(json, null)[0])
                    .isEqualTo(message);
            assertThat(values.readMigrated(json, tree -> tree)[0]).isEqualTo(message);
        }
    }

    @Test
    void aBuilderArrives() throws Exception {
        StateFormat.Values values = values(ReservedRange.Builder.class);

        Object copy = values.read(values.write(RANGE.toBuilder()), null)[0];

        assertThat(((ReservedRange.Builder) copy).build()).isEqualTo(RANGE);
    }

    @Test
    void aMessageIsStoredInItsOwnBytesWhichAnotherVersionReads() throws Exception {
        byte[] json = values(ReservedRange.class).write(RANGE);

        assertThat(json).asString(UTF_8).isEqualTo("[{\".protobuf\":[\"EAo=\"]}]");
        assertThat(values(ExtensionRange.class).read(json, null)[0])
                .isEqualTo(ExtensionRange.newBuilder().setEnd(10).build());
    }

    @Test
    void aFieldThatOnlyTheWriterDeclaresIsUnknown() throws Exception {
        byte[] json = values(ReservedRange.class).write(RANGE);

        assertThatThrownBy(() -> values(Empty.class)
                        .with(UnknownField.Policy.DROP_IF_EMPTY)
                        .read(json, null))
                .hasMessage("a field is not declared in com.google.protobuf.Empty and would be lost");
    }

    @Test
    void anEnumConstantThatOnlyTheWriterDeclaresIsUnknown() throws Exception {
        Type message =
                Type.newBuilder().addFields(Field.newBuilder().setKindValue(99)).build();
        StateFormat.Values values = values(Type.class).with(UnknownField.Policy.REFUSE);
        byte[] forwarded = values.write(message);
        byte[] ofNewerVersion =
                new String(forwarded, UTF_8).replace(",\".unknown\":1", "").getBytes(UTF_8);

        assertThat(values.read(forwarded, null)[0]).isEqualTo(message);
        assertThatThrownBy(() -> values.read(ofNewerVersion, null)).isInstanceOf(UnknownField.RefusedException.class);
    }

    @Test
    void aMessageThatItsBytesDoNotRestoreIsRefused() {
        // protobuf fails for good if JavaFeaturesProto is the first of its classes that builds a descriptor.
        assertThat(FeatureSet.getDescriptor().isExtendable()).isTrue();
        FeatureSet extended = FeatureSet.newBuilder()
                .setExtension(JavaFeaturesProto.java_, JavaFeaturesProto.JavaFeatures.getDefaultInstance())
                .build();

        for (Message message :
                List.of(extended, DynamicMessage.newBuilder(RANGE).build())) {
            assertThatThrownBy(() -> values(Message.class).write(message)).hasMessageContaining("toByteArray()");
        }
    }

    @Test
    void theJavaFieldsOfFormat1AreRead() throws Exception {
        assertThat(readFormat1("\"bitField0_\":2,\"start_\":0,\"end_\":10")).isEqualTo(RANGE);
        assertThat(readFormat1("\"bitField0_\":1,\"start_\":7"))
                .as("with a new field at the end")
                .isEqualTo(ReservedRange.newBuilder().setStart(7).build());
    }

    @Test
    void theJavaFieldsOfFormat1AreUnreadableIfTheirBitsHaveMoved() {
        // First, start is a new field. Then, start has become optional.
        for (String fields : List.of("\"bitField0_\":1,\"end_\":0", "\"bitField0_\":1,\"start_\":0,\"end_\":10")) {
            assertThatThrownBy(() -> readFormat1(fields)).hasMessageContaining("declare new fields last");
        }
    }

    private Object readFormat1(String fields) throws Exception {
        String json = """
                [{"memoizedHashCode":0,"memoizedSize":-1,
                  "unknownFields":{"fields":{".type":"java.util.TreeMap",".value":[null]}},%s}]
                """.formatted(fields);
        return values(ReservedRange.class).read(json.getBytes(UTF_8), null)[0];
    }

    private StateFormat.Values values(Class<?> declared) {
        return format.values(Map.of("value", declared), ProtobufTest.class);
    }
}
