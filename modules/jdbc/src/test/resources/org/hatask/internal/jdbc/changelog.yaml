databaseChangeLog:
  - changeSet:
      id: ${script}
      author: application
      changes:
        - sqlFile:
            path: ${script}
