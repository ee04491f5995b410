package org.hatask.servers;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The web server of a node. Names that end in 4 use Spring Boot 4; the others use Spring Boot 3.5. */
enum ServerKind {
    TOMCAT("jetty.*|" + Names.UNDERTOW + "|" + Names.JAKARTA + "|" + Names.REACTIVE),
    JETTY("tomcat-embed-(core|websocket).*|" + Names.UNDERTOW + "|" + Names.REACTIVE),
    UNDERTOW("tomcat-embed-(core|websocket).*|jetty.*|" + Names.REACTIVE),
    NETTY("tomcat.*|jetty.*|spring-webmvc.*|" + Names.UNDERTOW + "|" + Names.JAKARTA),
    NOTHING("tomcat.*|jetty.*|spring-webmvc.*|" + Names.UNDERTOW + "|" + Names.JAKARTA + "|" + Names.REACTIVE),
    TOMCAT4("(spring-boot-)?jetty.*|" + Names.REACTIVE4),
    JETTY4("(spring-boot-)?tomcat(-embed-core|-embed-websocket|-[0-9]).*|" + Names.REACTIVE4),
    NETTY4(Names.SERVLETS4),
    NOTHING4(Names.SERVLETS4 + "|" + Names.REACTIVE4 + "|spring-boot-web-server.*");

    /** Patterns for the names of jars. */
    private static final class Names {
        static final String UNDERTOW = "undertow.*|xnio.*|jboss.*|wildfly.*";
        static final String JAKARTA = "jakarta\\.(servlet|websocket).*";
        static final String REACTIVE = "spring-webflux.*|reactor-netty.*";
        static final String REACTIVE4 = "spring-boot-(webflux|reactor-netty).*|" + REACTIVE;
        static final String SERVLETS4 =
                "(spring-boot-)?(tomcat|jetty).*|spring-(boot-)?webmvc.*|spring-boot-servlet.*|" + JAKARTA;
    }

    private final Pattern excludedJars;

    ServerKind(String foreign) {
        this.excludedJars = Pattern.compile(foreign);
    }

    private boolean isOnSpringBoot4() {
        return name().endsWith("4");
    }

    /** Returns whether this kind starts with TLS. The mix lets every client connect to servers with and without TLS. */
    boolean isSecure() {
        return this == TOMCAT || this == NETTY || this == JETTY4;
    }

    boolean isServer() {
        return this != NOTHING && this != NOTHING4;
    }

    /** Returns the id of the node of this kind. */
    String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the class path of the Spring Boot version, without the jars of other web servers. */
    String classPath() {
        String all = System.getProperty("java.class.path");
        return Arrays.stream((isOnSpringBoot4() ? springBoot4() : all).split(File.pathSeparator))
                .filter(entry ->
                        !excludedJars.matcher(new File(entry).getName()).matches())
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static String springBoot4() {
        try {
            return Path.of("target/test-classes").toAbsolutePath()
                    + File.pathSeparator
                    + Files.readString(Path.of("../web-servers-boot4/target/classpath.txt"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
