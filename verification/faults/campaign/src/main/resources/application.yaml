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
  endpoint:
    ha:
      show-details: always
      command-roles: "*"

server:
  address: 127.0.0.1
  shutdown: graceful

ha:
  cluster: campaign
  task-store:
    type: jdbc
  groups:
    keys:
      partitions: 16
  coordination:
    session-timeout: 4s
  zookeeper:
    tick-time: 500ms
    connection-timeout: 2s
  election:
    wait: 8s
  failure-detection:
    # Use a paused node again soon after it resumes, so that the campaign exercises every return.
    quarantine: 1s

logging:
  # Otherwise the logging configuration of test-support, which is on the class path, would apply.
  config: classpath:campaign/logback-node.xml
  pattern:
    console: "%d{HH:mm:ss.SSS} ${ha.node.id:local} %-5level %-30.30logger{29} : %m%n%wEx"
