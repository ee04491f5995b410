package org.hatask.internal.definition;

import java.time.Duration;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.Misfire;
import org.hatask.Timing;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.FixedRateTask;
import org.springframework.scheduling.config.IntervalTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.Task;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;

/**
 * Holds the times that {@code @Scheduled} declares for one task. Spring's own post-processor reads the annotations, so they mean the same
 * with and without {@code @HaTask}. This class only refuses the times that a cluster cannot keep. Used by one thread.
 */
final class ScheduleDeclaration {

    /** A longer time means "never". {@code Long.MAX_VALUE} nanoseconds are 292 years. */
    private static final Duration LONGEST = ChronoUnit.CENTURIES.getDuration();

    private final TaskMethod source;
    private final List<Timing> timings = new ArrayList<>();
    private Duration initialDelay = Duration.ZERO;

    ScheduleDeclaration(TaskMethod source) {
        this.source = source;
    }

    /** @param expressions resolves placeholders and expressions; null to leave out the timings */
    ScheduleSettings read(@Nullable StringValueResolver expressions) {
        if (expressions != null) {
            readTimings(expressions);
        }
        Misfire annotated = source.annotation().misfire();
        // A durable task can get schedules from HaSchedules. The annotation of a type also covers its other methods.
        if (annotated != Misfire.RUN_ONCE && source.isAnnotatedItself() && !source.isDurableOrScheduled()) {
            throw source.invalid(
                    "has misfire = " + annotated + ", but is neither durable nor scheduled, so it cannot miss a time.",
                    "Remove misfire, or add @Scheduled. To create schedules with HaSchedules, set delivery = DURABLE.");
        }
        Misfire misfire = Objects.requireNonNullElse(source.override().misfire(), annotated);
        return new ScheduleSettings(source.scheduled(), timings, initialDelay, misfire);
    }

    /** Reads the annotations. As in Spring, those of an overridden method do not count. */
    private void readTimings(StringValueResolver expressions) {
        // Spring's task does not expose its zone, and an expression must be evaluated only once.
        Map<String, String> values = new HashMap<>();
        StringValueResolver once = text -> values.computeIfAbsent(
                text, key -> Objects.requireNonNullElse(expressions.resolveStringValue(key), ""));
        for (Scheduled scheduled :
                AnnotatedElementUtils.getMergedRepeatableAnnotations(source.method(), Scheduled.class)) {
            if (StringUtils.hasText(scheduled.scheduler())) {
                throw source.invalid(
                        "has @Scheduled(scheduler = \"" + scheduled.scheduler()
                                + "\"), but HA Task does not use Spring's schedulers.",
                        "Remove scheduler. To keep several jobs from overlapping, give each the same"
                                + " @HaTask(limit = @Limit(name = \"…\", concurrency = 1)), which needs a task store.");
            }
            new SpringReader().tasksOf(scheduled, once).forEach(task -> add(task, scheduled, values));
        }
        if (timings.size() > 1 && timings.stream().anyMatch(timing -> timing.cron() == null)) {
            throw source.invalid(
                    "has a fixed rate or delay beside another @Scheduled, but a task has only one next run.",
                    "Use only cron expressions, or give each @Scheduled a method of its own.");
        }
    }

    private void add(Task task, Scheduled scheduled, Map<String, String> values) {
        if (task instanceof CronTask) {
            String zone = values.get(scheduled.zone());
            ZoneId id = StringUtils.hasText(zone)
                    ? StringUtils.parseTimeZoneString(zone).toZoneId()
                    : null;
            timings.add(new TimingValue(values.get(scheduled.cron()), id, null, null));
        } else if (task instanceof IntervalTask repeated && isPossible(repeated)) {
            Duration interval = repeated.getIntervalDuration();
            boolean isRate = task instanceof FixedRateTask;
            timings.add(new TimingValue(null, null, isRate ? interval : null, isRate ? null : interval));
            initialDelay = repeated.getInitialDelayDuration();
        } else {
            throw source.invalid(
                    "has @Scheduled without a cron expression or an interval of 1ms to 100 years, or with an initial delay of more than 100 years.",
                    "To run the method once at each startup, remove @HaTask. To run it once on each new master, also"
                            + " annotate its bean with @MasterOnly. To switch the job off, set only cron = \"-\".");
        }
    }

    private static boolean isPossible(IntervalTask task) {
        return task.getIntervalDuration().compareTo(TimingValue.SHORTEST) >= 0
                && task.getIntervalDuration().compareTo(LONGEST) <= 0
                && task.getInitialDelayDuration().compareTo(LONGEST) <= 0;
    }

    /** Spring's post-processor without a scheduler, so that its tasks never run. */
    private final class SpringReader extends ScheduledAnnotationBeanPostProcessor {

        List<Task> tasksOf(Scheduled scheduled, StringValueResolver expressions) {
            setEmbeddedValueResolver(expressions);
            try {
                // Another method stands in, because Spring would call a reactive method at once.
                processScheduled(scheduled, Object.class.getMethod("toString"), new Object());
            } catch (RuntimeException | NoSuchMethodException e) {
                String problem = String.valueOf(
                        NestedExceptionUtils.getMostSpecificCause(e).getMessage());
                throw source.invalid(
                        "has an invalid schedule. "
                                + problem.replace(
                                        "'toString'", "'" + source.method().getName() + "'"),
                        "Use a form such as @Scheduled(cron = \"0 30 2 * * *\", zone = \"Europe/Berlin\") or"
                                + " @Scheduled(fixedDelayString = \"30s\"). With a cold standby, an expression cannot call a @MasterOnly bean.");
            }
            return getScheduledTasks().stream().map(ScheduledTask::getTask).toList();
        }
    }
}
