spring:
  application:
    name: pricing-desk
  datasource:
    # All nodes share one database. sample-app/cluster starts an H2 server; PostgreSQL also works.
    url: ${DESK_DB_URL:jdbc:h2:tcp://127.0.0.1:8091/./desk;LOCK_TIMEOUT=10000}
    username: ${DESK_DB_USER:sa}
    password: ${DESK_DB_PASSWORD:}
    hikari:
      connection-timeout: 5000 # ms
  sql:
    init:
      mode: always
      # Nodes that start together can both try to create a table. The second attempt fails, which is harmless.
      continue-on-error: true
  mvc:
    problemdetails:
      enabled: true

server:
  shutdown: graceful

management:
  endpoints:
    web:
      exposure:
        include: health, ha, prometheus
  endpoint:
    health:
      probes:
        enabled: true
      group:
        readiness:
          include: readinessState, diskSpace # a node without disk space hands over its work and its masterships
  health:
    diskspace:
      path: ${desk.disk:.}

ha:
  groups:
    accounts:
      partitions: 64 # each partition has its own master
  jdbc:
    initialize-schema: always # the sample uses no migration tool
  task-store:
    type: jdbc # the application's database, so that a trade and its confirmation task commit together

desk:
  lattice-steps: 400
  settle-every: 2s
  settle-after: 5s

logging:
  level:
    org.springframework.boot.actuate.system: error # the disk's health indicator would warn at every check
  pattern:
    console: "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} ${ha.node.id:local} %-5level %-40.40logger{39} : %m%n%wEx"
