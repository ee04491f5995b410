databaseChangeLog:
  - changeSet:
      id: ha-task-1
      author: application
      changes:
        - sqlFile:
            dbms: h2
            path: org/hatask/jdbc/h2/V1__ha_task.sql
        - sqlFile:
            dbms: mysql, mariadb
            path: org/hatask/jdbc/mysql/V1__ha_task.sql
        - sqlFile:
            dbms: postgresql
            path: org/hatask/jdbc/postgresql/V1__ha_task.sql
