package org.hatask.internal.autoconfigure;

import java.util.Set;
import javax.lang.model.element.Modifier;
import org.springframework.aot.generate.GeneratedMethod;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotContribution;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport.ConditionAndOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.javapoet.CodeBlock;

/**
 * Generates the code that registers {@link FixedConditions}, with every condition of HA Task that reads a property. The
 * conditions come from Spring Boot's report, which lists only subclasses of {@link SpringBootCondition}. Spring uses this
 * class only during ahead-of-time processing.
 */
final class FixedConditionsProcessor implements BeanFactoryInitializationAotProcessor {

    /** These conditions read no properties, and the first one is valid only while the beans are being registered. */
    private static final Set<String> SKIPPED = Set.of("OnBeanCondition", "OnClassCondition");

    @Override
    public BeanFactoryInitializationAotContribution processAheadOfTime(ConfigurableListableBeanFactory beans) {
        return (generation, initialization) -> {
            CodeBlock.Builder code = CodeBlock.builder().addStatement("$1T fixed = new $1T()", FixedConditions.class);
            ConditionEvaluationReport.get(beans)
                    .getConditionAndOutcomesBySource()
                    .forEach((source, outcomes) -> {
                        for (ConditionAndOutcome outcome : outcomes) {
                            Class<?> condition = outcome.getCondition().getClass();
                            if (source.startsWith("org.hatask.")
                                    && SpringBootCondition.class.isAssignableFrom(condition)
                                    && !SKIPPED.contains(condition.getSimpleName())) {
                                record(beans, source, condition, code, generation.getRuntimeHints());
                            }
                        }
                    });
            code.addStatement("beans.registerSingleton($S, fixed)", "haFixedConditions");
            GeneratedMethod method = initialization
                    .getMethods()
                    .add("registerHaFixedConditions", builder -> builder.addModifiers(Modifier.PRIVATE)
                            .addParameter(DefaultListableBeanFactory.class, "beans")
                            .addCode(code.build()));
            initialization.addInitializer(method.toMethodReference());
        };
    }

    private static void record(
            ConfigurableListableBeanFactory beans,
            String source,
            Class<?> condition,
            CodeBlock.Builder code,
            RuntimeHints hints) {
        ConditionProbe probe = new ConditionProbe(beans);
        boolean matched = probe.matches(source, condition.getName());
        if (probe.propertiesRead().isEmpty()) {
            return;
        }
        CodeBlock properties =
                FixedConditions.configured(probe.propertiesRead(), ConditionProbe.environmentOf(beans)).stream()
                        .map(name -> CodeBlock.of("$S", name))
                        .collect(CodeBlock.joining(", "));
        code.addStatement(
                "fixed.add($S, $S, $L, $T.of($L))", source, condition.getName(), matched, Set.class, properties);
        hints.resources().registerType(TypeReference.of(source.split("#")[0]));
        hints.reflection().registerType(condition, MemberCategory.INVOKE_DECLARED_CONSTRUCTORS);
    }
}
