package org.hatask.internal.diagnosis;

import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.ResponseStatus;

/** Recognizes the exceptions that declare an HTTP status from 400 to 499. Needs spring-web. */
final class ClientErrors {

    private ClientErrors() {}

    static boolean includes(Throwable error) {
        if (error instanceof ErrorResponse response) {
            return response.getStatusCode().is4xxClientError();
        }
        ResponseStatus status = AnnotatedElementUtils.findMergedAnnotation(error.getClass(), ResponseStatus.class);
        return status != null && status.code().is4xxClientError();
    }
}
