<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{39} : %m%n</pattern>
    </encoder>
  </appender>
  <!-- That its ZooKeeper server is for development only is meant here. -->
  <logger name="org.hatask.internal.autoconfigure.CoordinationServer" level="ERROR"/>
  <!-- Nor that the one of the calls is open to all of this machine. -->
  <logger name="org.apache.zookeeper.server.ServerCnxnFactory" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
