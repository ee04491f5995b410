# Build the jar first: mvn -Dlibrary -Psample -pl sample-app -am package
# A JDK, because the JRE has no jcmd, and only jcmd dumps virtual threads.
FROM eclipse-temurin:25-jdk
WORKDIR /app
COPY target/sample-app.jar /build/
RUN java -Djarmode=tools -jar /build/sample-app.jar extract --destination .
# The training run writes the AOT cache for a faster start. It needs no key and no database.
# Cached adapters are machine code for this processor, and can crash JDK 25 on another one (JDK-8388703).
RUN java -XX:AOTCacheOutput=app.aot -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching \
    -Dspring.context.exit=onRefresh -jar sample-app.jar --spring.sql.init.mode=never
USER 10001
EXPOSE 8080 7820
# Without a shell in between, the JVM receives SIGTERM and hands over its work.
ENTRYPOINT ["java", "-XX:AOTCache=app.aot", "-XX:+ExitOnOutOfMemoryError", "-XX:MaxRAMPercentage=70", "-jar", "sample-app.jar"]
