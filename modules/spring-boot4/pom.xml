<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.hatask</groupId>
    <artifactId>ha-modules</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>ha-spring-boot4</artifactId>
  <name>HA Task: Spring Boot 4 support</name>
  <description>The code and dependencies that are specific to Spring Boot 4</description>

  <properties>
    <module.name>org.hatask.boot4</module.name>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-cloud.version>2026.0.1</spring-cloud.version>
    <tomcat.version>11.0.30</tomcat.version>
    <netty.version>4.2.22.Final</netty.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.hatask</groupId>
      <artifactId>ha-spring-boot-autoconfigure</artifactId>
      <exclusions>
        <!-- ha-core declares the version for Spring Boot 3.5. The starter below provides the version for Spring Boot 4. -->
        <exclusion>
          <groupId>org.springframework.cloud</groupId>
          <artifactId>spring-cloud-loadbalancer</artifactId>
        </exclusion>
      </exclusions>
    </dependency>

    <!-- BouncyCastle and the caches would change the application. The application's own dependency on this starter wins. -->
    <dependency>
      <groupId>org.springframework.cloud</groupId>
      <artifactId>spring-cloud-starter-loadbalancer</artifactId>
      <exclusions>
        <!-- If this jar is present, the application has declared Spring Cloud itself; see SpringCloudUse. -->
        <exclusion>
          <groupId>org.springframework.cloud</groupId>
          <artifactId>spring-cloud-starter</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-starter-cache</artifactId>
        </exclusion>
        <!-- If this jar is present, the application has declared the load balancer itself; see SpringCloudUse. -->
        <exclusion>
          <groupId>com.stoyanr</groupId>
          <artifactId>evictor</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- Missing in Resilience4j's BOM. -->
      <groupId>io.github.resilience4j</groupId>
      <artifactId>resilience4j-spring-boot4</artifactId>
      <version>${resilience4j.version}</version>
      <exclusions>
        <!-- If Spring Cloud's circuit breaker finds this jar, it runs the application's calls in a limited thread pool. -->
        <!-- If this jar is present, the application has declared Resilience4j itself; see LibraryConfigurationFilter. -->
        <exclusion>
          <groupId>io.github.resilience4j</groupId>
          <artifactId>resilience4j-bulkhead</artifactId>
        </exclusion>
      </exclusions>
    </dependency>

    <!-- Used only if the application has them. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-actuator</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-webmvc</artifactId>
      <optional>true</optional>
    </dependency>
  </dependencies>
</project>
