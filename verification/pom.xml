<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.hatask</groupId>
    <artifactId>ha-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>ha-verification</artifactId>
  <packaging>pom</packaging>
  <name>HA Task: verification</name>
  <description>Test support, integration and compatibility tests, the fault campaign and benchmarks. Never published</description>

  <modules>
    <module>support</module>
    <module>faults/simulator</module>
    <module>integration</module>
    <module>compatibility/boot3-starter</module>
  </modules>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <profiles>
    <!-- Active unless one of the other profiles is. -->
    <profile>
      <id>summary</id>
      <activation>
        <activeByDefault>true</activeByDefault>
      </activation>
      <modules>
        <module>summary</module>
      </modules>
    </profile>
    <!-- The further modules of .ci/run. -->
    <profile>
      <id>extended</id>
      <modules>
        <module>project-checks</module>
        <module>integration/boot3</module>
        <module>compatibility/unchanged-app/without</module>
        <module>compatibility/unchanged-app/with</module>
        <module>compatibility/annotations</module>
        <module>compatibility/class-paths/boot3</module>
        <module>compatibility/class-paths/boot4</module>
        <module>compatibility/class-paths</module>
        <module>faults/sample-cluster</module>
        <module>faults/campaign</module>
        <module>benchmarks</module>
      </modules>
    </profile>
    <!-- The further modules of .ci/proof. -->
    <profile>
      <id>proof</id>
      <modules>
        <module>compatibility/annotations</module>
        <module>compatibility/annotations/boot3</module>
        <module>compatibility/user-app/3.5</module>
        <module>compatibility/user-app/4.0</module>
        <module>compatibility/user-app/4.1</module>
        <module>compatibility/user-app/4.2</module>
        <module>compatibility/user-app/database-only/3.5</module>
        <module>compatibility/user-app/database-only/4.2</module>
        <module>compatibility/user-app/kotlin/3.5</module>
        <module>compatibility/user-app/kotlin/4.2</module>
        <module>compatibility/boot-versions</module>
        <module>compatibility/class-paths/boot3</module>
        <module>compatibility/class-paths/boot4</module>
        <module>compatibility/class-paths</module>
        <module>compatibility/neighbours</module>
        <module>faults/sample-cluster</module>
        <module>faults/campaign</module>
        <module>benchmarks</module>
      </modules>
    </profile>
    <!-- For .ci/test, and for the scripts of the fault campaign and the benchmarks. -->
    <profile>
      <id>tools</id>
      <modules>
        <module>project-checks</module>
        <module>integration/boot3</module>
        <module>compatibility/unchanged-app/without</module>
        <module>compatibility/unchanged-app/with</module>
        <module>faults/sample-cluster</module>
        <module>faults/campaign</module>
        <module>benchmarks</module>
      </modules>
    </profile>
  </profiles>
</project>
