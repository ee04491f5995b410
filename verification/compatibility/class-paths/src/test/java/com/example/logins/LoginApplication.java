package com.example.logins;

import static org.springframework.security.config.Customizer.withDefaults;

import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.hatask.HaTask;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.Order;
import org.springframework.security.authentication.ProviderManager;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.ldap.DefaultSpringSecurityContextSource;
import org.springframework.security.ldap.authentication.BindAuthenticator;
import org.springframework.security.ldap.authentication.LdapAuthenticationProvider;
import org.springframework.security.ldap.userdetails.InetOrgPerson;
import org.springframework.security.ldap.userdetails.InetOrgPersonContextMapper;
import org.springframework.security.ldap.userdetails.LdapUserDetailsMapper;
import org.springframework.security.ldap.userdetails.UserDetailsContextMapper;
import org.springframework.security.oauth2.core.OAuth2AuthenticatedPrincipal;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Offers each kind of login with the defaults of Spring Security, and describes the user in a request and in its task. */
@SpringBootConfiguration
@EnableAutoConfiguration
@Import({LoginApplication.Desk.class, LoginApplication.Pages.class})
public class LoginApplication {

    public static final String STARTED = "The logins are ready. Port: ";

    public static class Desk {

        @HaTask
        public String user() {
            return describeUser();
        }
    }

    @RestController
    public static class Pages {

        private final Desk desk;

        Pages(Desk desk) {
            this.desk = desk;
        }

        @GetMapping("/*/user")
        String user() {
            return describeUser() + "\n" + desk.user();
        }
    }

    private static String describeUser() {
        Authentication user = SecurityContextHolder.getContext().getAuthentication();
        Object principal = user.getPrincipal();
        Map<String, Object> data = Map.of();
        if (principal instanceof Jwt jwt) {
            data = Map.of("Jwt", new TreeMap<>(jwt.getClaims()) + " " + jwt.getTokenValue());
        } else if (principal instanceof OAuth2AuthenticatedPrincipal withAttributes) {
            data = new TreeMap<>(withAttributes.getAttributes());
        } else if (principal instanceof InetOrgPerson person) {
            data = Map.of("mail", person.getMail());
        }
        return user.getName() + " " + user.getClass().getSimpleName() + " "
                + (principal == null ? null : principal.getClass().getSimpleName()) + " " + data + " "
                + new TreeSet<>(AuthorityUtils.authorityListToSet(user.getAuthorities()));
    }

    @Bean
    UserDetailsService users() {
        return new InMemoryUserDetailsManager(
                User.withUsername("ann").password("{noop}secret").roles("USER").build());
    }

    @Bean
    @Order(1)
    SecurityFilterChain jwt(HttpSecurity http) throws Exception {
        return protect(http, "/jwt/**")
                .oauth2ResourceServer(server -> server.jwt(withDefaults()))
                .build();
    }

    @Bean
    @Order(2)
    SecurityFilterChain opaqueToken(HttpSecurity http) throws Exception {
        return protect(http, "/opaque/**")
                .oauth2ResourceServer(server -> server.opaqueToken(withDefaults()))
                .build();
    }

    @Bean
    @Order(3)
    SecurityFilterChain ldap(HttpSecurity http, @Value("${logins.ldap}") String url) throws Exception {
        return withLdap(protect(http, "/ldap/**"), url, new LdapUserDetailsMapper());
    }

    @Bean
    @Order(4)
    SecurityFilterChain ldapPerson(HttpSecurity http, @Value("${logins.ldap}") String url) throws Exception {
        return withLdap(protect(http, "/person/**"), url, new InetOrgPersonContextMapper());
    }

    @Bean
    @Order(5)
    SecurityFilterChain browser(HttpSecurity http) throws Exception {
        return protect(http, "/**")
                .httpBasic(withDefaults())
                .formLogin(withDefaults())
                .oauth2Login(withDefaults())
                .build();
    }

    private static HttpSecurity protect(HttpSecurity http, String paths) throws Exception {
        return http.securityMatcher(paths)
                .authorizeHttpRequests(requests -> requests.anyRequest().authenticated());
    }

    private static SecurityFilterChain withLdap(HttpSecurity http, String url, UserDetailsContextMapper mapper)
            throws Exception {
        DefaultSpringSecurityContextSource directory = new DefaultSpringSecurityContextSource(url);
        directory.afterPropertiesSet();
        BindAuthenticator authenticator = new BindAuthenticator(directory);
        authenticator.setUserDnPatterns(new String[] {"uid={0}"});
        LdapAuthenticationProvider provider = new LdapAuthenticationProvider(authenticator);
        provider.setUserDetailsContextMapper(mapper);
        return http.authenticationManager(new ProviderManager(provider))
                .httpBasic(withDefaults())
                .build();
    }

    public static void main(String[] arguments) {
        ApplicationContext context = SpringApplication.run(LoginApplication.class, arguments);
        System.out.println(STARTED + context.getEnvironment().getProperty("local.server.port") + ".");
    }
}
