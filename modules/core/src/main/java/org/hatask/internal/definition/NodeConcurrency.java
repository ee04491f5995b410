package org.hatask.internal.definition;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * The {@code @ConcurrencyLimit} (Spring 7) of a task's method. A node starts no more stored tasks than the limit admits.
 * Further tasks would wait inside the advice, where they use up their timeout and no other node can execute them.
 *
 * @param scope equal for the tasks that share the limit, which are those of one bean with an annotated class
 * @param limit how many of these tasks a node executes at once; at least 1
 */
public record NodeConcurrency(String scope, int limit) {

    private static final String ANNOTATION = "org.springframework.resilience.annotation.ConcurrencyLimit";

    /** Returns the limit of the method, or null if there is none. Spring reports an invalid value at the first call. */
    static @Nullable NodeConcurrency find(
            String beanName, Class<?> beanClass, Method method, UnaryOperator<String> placeholders) {
        MergedAnnotation<?> onMethod = annotationOf(method);
        MergedAnnotation<?> found = onMethod.isPresent() ? onMethod : annotationOf(beanClass);
        if (!found.isPresent()) {
            return null;
        }
        String text = placeholders.apply(found.getString("limitString"));
        int limit = text.isBlank() ? found.getInt("limit") : text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
        return limit < 1 ? null : new NodeConcurrency(onMethod.isPresent() ? beanName + " " + method : beanName, limit);
    }

    private static MergedAnnotation<?> annotationOf(AnnotatedElement element) {
        return MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                .get(ANNOTATION);
    }
}
