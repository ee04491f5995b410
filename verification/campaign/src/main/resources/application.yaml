spring:
  application:
    name: campaign
  datasource:
    hikari:
      maximum-pool-size: 8
      connection-timeout: 2000 # ms
  lifecycle:
    timeout-per-shutdown-phase: 10s
  main:
    banner-mode: "off"
  jmx:
    enabled: false

management:
  endpoints:
    web:
      exposure:
        include: health, ha

server:
  address: 127.0.0.1
  shutdown: graceful

ha:
  cluster: campaign
  groups:
    keys:
      partitions: 16
  coordination:
    session-timeout: 4s
  zookeeper:
    session-timeout: 4s
    tick-time: 500ms
    connection-timeout: 2s
  election:
    wait: 8s
  failure-detection:
    # A node that was paused is slow, not sick for minutes: every return of it is worth watching.
    quarantine: 1s

logging:
  # Else it would be that of the tests, whose tools are on the class path.
  config: classpath:campaign/logback-node.xml
  pattern:
    console: "%d{HH:mm:ss.SSS} ${ha.node.id:local} %-5level %-30.30logger{29} : %m%n%wEx"
