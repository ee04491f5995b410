package org.hatask.internal.autoconfigure;

import org.hatask.HaException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Shows what is wrong and what to change, where the error knows it, instead of a stack trace. */
final class HaFailureAnalyzer extends AbstractFailureAnalyzer<HaException> {

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable rootFailure, HaException cause) {
        return cause.remedy() == null ? null : new FailureAnalysis(cause.problem(), cause.remedy(), cause);
    }
}
