# The settings of the nodes that run generated programs. All times and pools keep their defaults.
spring:
  main:
    banner-mode: "off"

management:
  endpoints:
    web:
      exposure:
        include: health, ha
  endpoint:
    ha:
      access: unrestricted
      show-details: always
      command-roles: "*"
    health:
      probes:
        enabled: true

server:
  address: 127.0.0.1

ha:
  cluster: programs
  node:
    id: ${programs.node}
  task-store:
    type: jdbc
  jdbc:
    initialize-schema: always
  durable:
    on-failure: handler

logging:
  # Otherwise the logging configuration of test-support, which is on the class path, would apply.
  config: classpath:campaign/logback-node.xml
  pattern:
    console: "%d{HH:mm:ss.SSS} %-5level %-30.30logger{29} : %m%n%wEx"
