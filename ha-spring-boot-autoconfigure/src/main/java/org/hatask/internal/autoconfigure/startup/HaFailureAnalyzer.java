package org.hatask.internal.autoconfigure.startup;

import org.hatask.HaException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Replaces the stack trace of a startup failure with the problem and the remedy, if the {@link HaException} has a
 * remedy.
 */
public final class HaFailureAnalyzer extends AbstractFailureAnalyzer<HaException> {

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable rootFailure, HaException cause) {
        return cause.remedy() == null ? null : new FailureAnalysis(cause.problem(), cause.remedy(), cause);
    }
}
