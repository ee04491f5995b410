<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20}: %msg%n</pattern>
    </encoder>
  </appender>
  <root level="INFO">
    <appender-ref ref="console"/>
  </root>
  <logger name="org.apache.zookeeper" level="ERROR"/>
  <logger name="org.apache.curator" level="ERROR"/>
  <logger name="org.springframework" level="WARN"/>
  <!-- The audit log of Artemis 2.40 calls a method that JDK 24 no longer supports. -->
  <logger name="org.apache.activemq.audit" level="OFF"/>
</configuration>
