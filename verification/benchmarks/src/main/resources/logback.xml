<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{39} : %m%n</pattern>
    </encoder>
  </appender>
  <!-- Suppresses the warning that the embedded ZooKeeper server is for development only. -->
  <logger name="org.hatask.internal.autoconfigure.store.CoordinationServer" level="ERROR"/>
  <!-- Suppresses the connection warnings of the benchmarks' own ZooKeeper server. -->
  <logger name="org.apache.zookeeper.server.ServerCnxnFactory" level="ERROR"/>
  <!-- Suppresses the warnings about slow job filters, which appear whenever the processors are saturated. -->
  <logger name="org.jobrunr.jobs.filters" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
