package org.hatask.internal.actuator.endpoint;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.stored.BatchOperations;
import org.hatask.internal.actuator.stored.DurableTaskCommands;
import org.hatask.internal.actuator.stored.DurableTaskDetail;
import org.hatask.internal.actuator.stored.DurableTaskInfo;
import org.hatask.internal.actuator.stored.DurableTaskReader;
import org.hatask.internal.actuator.stored.ErrorReport;
import org.hatask.internal.actuator.stored.LimitReport;
import org.hatask.internal.actuator.stored.ScheduleOperations;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.SectionCommand;
import org.hatask.internal.durable.admin.ActivityHistory;
import org.hatask.internal.durable.watch.TaskFailures;
import org.hatask.internal.durable.watch.UnrunnableTasks;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.value.BatchStatusValue;
import org.hatask.internal.value.ScheduleValue;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;

/**
 * Converts a response of {@link HaEndpoint} for a reader without details. Numbers, flags, times and enum constants stay. Each other value
 * becomes {@value #HIDDEN}, and each map with texts as keys becomes empty, unless {@link #OPEN} lists the field. So a new field or section
 * reveals no text by default. Thread-safe.
 */
final class RedactedJson extends ValueSerializerModifier {

    private static final String HIDDEN = "(hidden)";

    /**
     * The fields that hold only names from the code or the configuration, generated ids, or fixed sentences. Never list a field that can
     * quote a key, an error, a user or the id of a schedule. Of a listed map, only the keys are open.
     */
    static final Map<Class<?>, Set<String>> OPEN = Map.ofEntries(
            open(HaReport.class, "cluster topology"),
            open(HaEndpoint.ClusterSection.class, "cluster topology"),
            open(HaReport.ClusterStatus.class, "summary"),
            open(HaReport.Concern.class, "node runbook"),
            open(HaReport.Subject.class, "task taskId batchId component"),
            open(HaReport.Architecture.class, "topology standby election executes whenTheMasterFails"),
            open(HaReport.AppointmentInfo.class, "node demoted"),
            open(HaReport.OwnNode.class, "id incarnation state uri"),
            open(HaReport.MasterInfo.class, "id incarnation"),
            open(HaReport.Masterless.class, "former"),
            open(HaReport.GroupInfo.class, "name drained"),
            open(HaReport.GroupMaster.class, "id handingOver"),
            open(HaReport.PartitionInfo.class, "master next"),
            open(HaReport.ComponentInfo.class, "name group node state problems"),
            open(HaReport.DepartureInfo.class, "id incarnation"),
            open(HaReport.MemberInfo.class, "id incarnation version uri leads state zone labels tasksNotHere"),
            open(HaReport.FailureDetectionInfo.class, "faultyNodes overloadedNodes"),
            open(HaReport.EventInfo.class, "node"),
            open(HaReport.TaskReport.class, "task nodes missingOn excludedOn byNode"),
            open(HaReport.BlockedCallsInfo.class, "task node"),
            open(HaReport.MasterChangeInfo.class, "node incarnation"),
            open(VisibleMark.class, "node task"),
            open(NodeReport.RunningTask.class, "task taskId"),
            open(OperatorAction.class, "id node via"),
            open(SectionCommand.class, "id section kind via"),
            open(DurableTaskReader.DurableOverview.class, "byTask pausedTasks waitingForSlots next"),
            open(DurableTaskReader.Matches.class, "next"),
            open(DurableTaskCommands.ChunkResponse.class, "next"),
            open(DurableTaskInfo.class, "id task submittedBy haltedBy node"),
            open(DurableTaskInfo.FirstOfKey.class, "id"),
            open(DurableTaskDetail.class, "batchId startedBatchId"),
            open(DurableTaskDetail.AttemptInfo.class, "node"),
            open(UnrunnableTasks.class, "task"),
            open(TaskFailures.class, "task"),
            open(ErrorReport.class, "next"),
            open(ActivityHistory.class, "tasks"),
            open(ScheduleOperations.ScheduleList.class, "pausedTasks"),
            open(ScheduleOperations.ScheduleDetail.class, "failedTaskId"),
            open(ScheduleValue.class, "task"),
            open(ScheduleValue.RunValue.class, "node"),
            open(TimingValue.class, "cron"),
            open(BatchOperations.BatchPage.class, "next"),
            open(BatchOperations.BatchDetail.class, "next"),
            open(BatchStatusValue.class, "id parent parentId outerBatchId then thenId"),
            open(LimitReport.class, "name tasks"),
            open(LimitReport.LimitValues.class, "rate"));

    private static final SingletonSupplier<ObjectMapper> MAPPER = SingletonSupplier.of(() -> EndpointJson.MAPPER
            .obtain()
            .rebuild()
            .addModule(new SimpleModule().setSerializerModifier(new RedactedJson()))
            .build());

    private RedactedJson() {}

    private static Map.Entry<Class<?>, Set<String>> open(Class<?> type, String fields) {
        return Map.entry(type, Set.of(fields.split(" ", -1)));
    }

    /** Returns maps, lists and plain values. Null stays null. */
    static @Nullable Object convert(@Nullable Object body) {
        return MAPPER.obtain().convertValue(body, Object.class);
    }

    /** Jackson calls this method for each type except collections and maps. An empty text stays, because it means "none". */
    @Override
    public ValueSerializer<?> modifySerializer(
            SerializationConfig config, BeanDescription.Supplier description, ValueSerializer<?> serializer) {
        Class<?> type = description.getBeanClass();
        return type.isRecord() || isNoText(type)
                ? serializer
                : new Replacement(value -> "".equals(value) ? value : HIDDEN);
    }

    private static boolean isNoText(Class<?> type) {
        return ClassUtils.isPrimitiveOrWrapper(type)
                || Enum.class.isAssignableFrom(type)
                || type.getPackageName().equals("java.time");
    }

    @Override
    public List<BeanPropertyWriter> changeProperties(
            SerializationConfig config, BeanDescription.Supplier description, List<BeanPropertyWriter> fields) {
        Set<String> open = OPEN.getOrDefault(description.getBeanClass(), Set.of());
        for (BeanPropertyWriter field : fields) {
            JavaType type = field.getType();
            boolean isOpen = open.contains(field.getName());
            if (isOpen && !type.isMapLikeType()) {
                field.assignSerializer(new Replacement(value -> value));
            } else if (!isOpen && hasTextsAsKeys(type)) {
                field.assignSerializer(new Replacement(value -> type.isMapLikeType() ? Map.of() : List.of()));
            }
        }
        return fields;
    }

    private static boolean hasTextsAsKeys(JavaType type) {
        return (type.isMapLikeType() && !isNoText(type.getKeyType().getRawClass()))
                || (type.isContainerType() && hasTextsAsKeys(type.getContentType()));
    }

    /** Writes the result of a function with the mapper that hides nothing. */
    private static final class Replacement extends ValueSerializer<Object> {

        private final UnaryOperator<Object> replace;

        Replacement(UnaryOperator<Object> replace) {
            this.replace = replace;
        }

        @Override
        public void serialize(Object value, JsonGenerator json, SerializationContext context) {
            EndpointJson.MAPPER.obtain().writeValue(json, replace.apply(value));
        }

        @Override
        public boolean isEmpty(SerializationContext context, Object value) {
            return ObjectUtils.isEmpty(value);
        }
    }
}
