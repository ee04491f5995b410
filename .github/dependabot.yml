version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly

  - package-ecosystem: npm
    directories: [/.ci/console, /.ci/site]
    schedule:
      interval: monthly

  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    # These tests need exactly their versions, and the published measurements name theirs.
    exclude-paths:
      - verification/compatibility/**
      - verification/benchmarks/**
    groups:
      patches:
        update-types: [patch]
    ignore:
      # Each supported Spring Boot has its own version of these, and Dependabot would make the versions equal. Update them by hand.
      - dependency-name: org.springframework*
      - dependency-name: org.apache.tomcat*
      - dependency-name: io.netty:*
      # Stays on the minor version that Spring Boot uses. Raise that of our own copy, in modules/pom.xml, by hand.
      - dependency-name: "*.jackson:jackson-bom"
        update-types: [version-update:semver-major, version-update:semver-minor]
      # Stays on the minor version that Curator is built with.
      - dependency-name: org.apache.zookeeper:*
        update-types: [version-update:semver-major, version-update:semver-minor]
