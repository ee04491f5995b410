package org.hatask.campaign.app;

import java.nio.file.Files;
import java.nio.file.Path;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.HaTask;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;

/** Makes every task throw while the file {@code campaign.broken} exists. The node still reports itself as ready. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnProperty("campaign.broken")
class FullDisk {

    static final class DiskFullException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor diskCheck(@Value("${campaign.broken}") String file) {
        MethodInterceptor check = task -> {
            if (Files.exists(Path.of(file))) {
                throw new DiskFullException();
            }
            return task.proceed();
        };
        return new DefaultPointcutAdvisor(AnnotationMatchingPointcut.forMethodAnnotation(HaTask.class), check);
    }
}
