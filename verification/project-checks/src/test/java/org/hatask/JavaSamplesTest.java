package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.hatask.internal.definition.TaskDefaults;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.definition.TaskOverride;
import org.hatask.spi.TaskUserResolver;
import org.hatask.support.Documentation;
import org.hatask.support.Documentation.Sample;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeanUtils;
import org.springframework.security.authentication.LockedException;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Compiles the Java samples in the documentation, as class members or as method statements, and validates their task
 * definitions. Most samples omit imports, and {@code org.hatask.documented} provides their context. {@code …} stands for omitted
 * statements.
 */
class JavaSamplesTest {

    private static final List<String> IMPORTS = List.of(
            "io.micrometer.context.ContextRegistry",
            "io.micrometer.core.instrument.config.MeterFilter",
            "java.io.IOException",
            "java.math.*",
            "java.nio.file.Path",
            "java.security.Principal",
            "java.time.*",
            "java.util.*",
            "java.util.concurrent.*",
            "java.util.stream.*",
            "javax.sql.DataSource",
            "org.apache.hc.client5.http.impl.classic.*",
            "org.apache.hc.core5.io.CloseMode",
            "org.hatask.*",
            "org.hatask.autoconfigure.*",
            "org.hatask.spi.*",
            "org.hatask.test.*",
            "org.junit.jupiter.api.Test",
            "org.slf4j.Logger",
            "org.slf4j.LoggerFactory",
            "org.springframework.batch.core.BatchStatus",
            "org.springframework.batch.core.job.*",
            "org.springframework.batch.core.job.parameters.JobParametersBuilder",
            "org.springframework.batch.core.launch.*",
            "org.springframework.batch.core.repository.JobRepository",
            "org.springframework.beans.factory.ObjectProvider",
            "org.springframework.beans.factory.annotation.Autowired",
            "org.springframework.beans.factory.annotation.Qualifier",
            "org.springframework.beans.factory.annotation.Value",
            "org.springframework.boot.ApplicationRunner",
            "org.springframework.boot.autoconfigure.*",
            "org.springframework.boot.autoconfigure.condition.ConditionalOnBean",
            "org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication",
            "org.springframework.boot.context.event.ApplicationReadyEvent",
            "org.springframework.boot.jdbc.DataSourceBuilder",
            "org.springframework.boot.test.context.SpringBootTest",
            "org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest",
            "org.springframework.cache.annotation.CacheEvict",
            "org.springframework.cloud.client.ServiceInstance",
            "org.springframework.cloud.client.loadbalancer.DefaultResponse",
            "org.springframework.cloud.loadbalancer.annotation.LoadBalancerClient",
            "org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer",
            "org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier",
            "org.springframework.context.ApplicationEventPublisher",
            "org.springframework.context.ConfigurableApplicationContext",
            "org.springframework.context.Lifecycle",
            "org.springframework.context.SmartLifecycle",
            "org.springframework.context.annotation.Bean",
            "org.springframework.context.annotation.Configuration",
            "org.springframework.context.annotation.Lazy",
            "org.springframework.context.event.EventListener",
            "org.springframework.context.i18n.LocaleContextHolder",
            "org.springframework.core.env.Environment",
            "org.springframework.core.task.SimpleAsyncTaskExecutor",
            "org.springframework.http.HttpMethod",
            "org.springframework.http.MediaType",
            "org.springframework.http.client.HttpComponentsClientHttpRequestFactory",
            "org.springframework.http.client.SimpleClientHttpRequestFactory",
            "org.springframework.jdbc.core.simple.JdbcClient",
            "org.springframework.scheduling.annotation.EnableScheduling",
            "org.springframework.scheduling.annotation.Scheduled",
            "org.springframework.security.authentication.AccountStatusUserDetailsChecker",
            "org.springframework.security.authentication.ProviderManager",
            "org.springframework.security.authentication.UsernamePasswordAuthenticationToken",
            "org.springframework.security.authentication.dao.DaoAuthenticationProvider",
            "org.springframework.security.config.annotation.web.builders.HttpSecurity",
            "org.springframework.security.config.http.SessionCreationPolicy",
            "org.springframework.security.config.web.server.ServerHttpSecurity",
            "org.springframework.security.core.authority.AuthorityUtils",
            "org.springframework.security.core.userdetails.User",
            "org.springframework.security.core.userdetails.UserDetailsService",
            "org.springframework.security.provisioning.InMemoryUserDetailsManager",
            "org.springframework.security.web.SecurityFilterChain",
            "org.springframework.security.web.authentication.session.NullAuthenticatedSessionStrategy",
            "org.springframework.security.web.csrf.CookieCsrfTokenRepository",
            "org.springframework.security.web.server.SecurityWebFilterChain",
            "org.springframework.security.web.server.util.matcher.ServerWebExchangeMatcher",
            "org.springframework.stereotype.*",
            "org.springframework.transaction.annotation.*",
            "org.springframework.transaction.event.TransactionalEventListener",
            "org.springframework.web.bind.annotation.*",
            "org.springframework.web.client.HttpClientErrorException",
            "org.springframework.web.client.RestClient",
            "org.springframework.web.client.RestClientException",
            "reactor.core.publisher.Mono",
            "static org.assertj.core.api.Assertions.assertThat",
            "static org.awaitility.Awaitility.await");

    private static final Pattern IMPORT = Pattern.compile("(?m)^import .*;");
    private static final String PACKAGE = "org.hatask.documented";
    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

    @TempDir
    static Path classes;

    private static final Map<String, Sample> samples = new LinkedHashMap<>();
    private static final List<String> mistakes = new ArrayList<>();

    /** Wraps a sample in a class. The sample starts on the second line. */
    private static final class Source extends SimpleJavaFileObject {

        private final Sample sample;
        private final String text;

        private Source(String name, Sample sample, String before, String after) {
            super(URI.create("string:///" + PACKAGE.replace('.', '/') + "/" + name + ".java"), Kind.SOURCE);
            this.sample = sample;
            this.text = "package " + PACKAGE + "; import " + String.join("; import ", IMPORTS) + "; "
                    + IMPORT.matcher(sample.text())
                            .results()
                            .map(MatchResult::group)
                            .collect(Collectors.joining())
                    + "class " + name
                    + " extends SampleContext {" + before + "\n"
                    + IMPORT.matcher(sample.text())
                            .replaceAll("")
                            .replace("…", "throw new UnsupportedOperationException();")
                    + "\n" + after
                    + "}";
        }

        static Source members(String name, Sample sample) {
            return new Source(name, sample, "", "");
        }

        static Source statements(String name, Sample sample) {
            return new Source(name, sample, " void sample() throws Exception {", "}");
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    @BeforeAll
    static void compile() throws IOException {
        List<Source> sources = new ArrayList<>();
        for (Sample sample : Documentation.samples("java")) {
            String name = "Sample" + sources.size();
            Source members = Source.members(name, sample);
            sources.add(isWellFormed(members) ? members : Source.statements(name, sample));
            samples.put(PACKAGE + "." + name, sample);
        }
        DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
        task(sources, found).call();
        found.getDiagnostics().stream()
                .filter(diagnostic -> diagnostic.getKind() == Diagnostic.Kind.ERROR)
                .map(JavaSamplesTest::describe)
                .forEach(mistakes::add);
    }

    private static boolean isWellFormed(Source source) throws IOException {
        DiagnosticCollector<JavaFileObject> found = new DiagnosticCollector<>();
        ((JavacTask) task(List.of(source), found)).parse();
        return found.getDiagnostics().isEmpty();
    }

    private static JavaCompiler.CompilationTask task(
            List<Source> sources, DiagnosticCollector<JavaFileObject> diagnostics) {
        List<String> options = List.of("-proc:none", "-parameters", "-Xmaxerrs", "1000", "-d", classes.toString());
        return COMPILER.getTask(null, null, diagnostics, options, null, sources);
    }

    private static String describe(Diagnostic<? extends JavaFileObject> diagnostic) {
        String where = diagnostic.getSource() instanceof Source source
                ? source.sample.at(diagnostic.getLineNumber() - 1)
                : String.valueOf(diagnostic.getSource());
        return where + ": " + diagnostic.getMessage(null);
    }

    @Test
    void everySampleCompiles() {
        assertThat(samples).hasSizeGreaterThan(20);
        assertThat(mistakes).isEmpty();
    }

    @Test
    void theResolverOfUsersAddsNoAuthorityAndRejectsALockedAccount() throws Exception {
        UserDetailsService users = name -> User.withUsername(name)
                .password("secret")
                .authorities("read", "write")
                .accountLocked(name.equals("locked"))
                .build();
        String sample = samples.keySet().stream()
                .filter(name -> samples.get(name).text().contains("TaskUserResolver taskUsers("))
                .findFirst()
                .orElseThrow();
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
            TaskUserResolver resolver = ReflectionTestUtils.invokeMethod(
                    (Object) BeanUtils.instantiateClass(loader.loadClass(sample)), "taskUsers", users);
            List<GrantedAuthority> stored = AuthorityUtils.createAuthorityList("read", "revoked");

            assertThat(resolver.resolve("ann", stored).getAuthorities())
                    .extracting(GrantedAuthority::getAuthority)
                    .containsExactly("read");
            assertThatExceptionOfType(LockedException.class).isThrownBy(() -> resolver.resolve("locked", stored));
        }
    }

    @Test
    void everyTaskOfASampleIsAValidDeclaration() throws IOException {
        TaskDefinitionFactory definitions = new TaskDefinitionFactory(
                text -> text,
                new TaskDefaults(Duration.ofMinutes(10), Duration.ofSeconds(1), TaskOverride.RetryOverride.NONE),
                role -> role,
                any -> null,
                Balance.ROUND_ROBIN,
                Map.of("accounts", 64));
        List<String> refused = new ArrayList<>();
        int tasks = 0;
        try (URLClassLoader loader = new URLClassLoader(
                        new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
                Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(path -> path.toString().endsWith(".class"))
                    .sorted()
                    .toList()) {
                String name = PACKAGE + "." + file.getFileName().toString().replace(".class", "");
                try {
                    Class<?> type = Class.forName(name, false, loader);
                    if (TaskDefinitionFactory.hasTasks(type)) {
                        definitions.checkCallsOnThis("desk", type, type.getAnnotation(MasterOnly.class));
                        tasks += definitions
                                .definitions("desk", type, text -> text)
                                .size();
                    }
                } catch (ReflectiveOperationException | RuntimeException e) {
                    refused.add(samples.get(name.replaceFirst("\\$.*", "")) + ": " + e.getMessage());
                }
            }
        }
        assertThat(refused).isEmpty();
        assertThat(tasks).isGreaterThan(10);
    }
}
