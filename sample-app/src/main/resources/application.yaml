spring:
  application:
    name: pricing-desk
  datasource:
    # One database for all nodes, in a process of its own. sample-app/cluster starts one; PostgreSQL does as well.
    url: ${DESK_DB_URL:jdbc:h2:tcp://127.0.0.1:8091/./desk;LOCK_TIMEOUT=10000}
    username: ${DESK_DB_USER:sa}
    password: ${DESK_DB_PASSWORD:}
    hikari:
      connection-timeout: 5000 # ms
  sql:
    init:
      mode: always
      # Nodes that start together may both create a table; the second one's error means that it is there.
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

ha:
  groups:
    accounts:
      partitions: 64 # each has a master of its own, on one of the nodes
  jdbc:
    initialize-schema: always # the desk has no migrations
  task-store:
    type: jdbc # in the desk's own database, so that a trade and the order to confirm it are one transaction

desk:
  lattice-steps: 400
  settle-every: 2s
  settle-after: 5s

logging:
  pattern:
    console: "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} ${ha.node.id:local} %-5level %-40.40logger{39} : %m%n%wEx"
