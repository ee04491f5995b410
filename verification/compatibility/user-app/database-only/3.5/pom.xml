<?xml version="1.0" encoding="UTF-8"?>
<!-- An application that uses only its database, and excludes ZooKeeper as docs/dependencies.md describes. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
    <relativePath/>
  </parent>

  <groupId>com.example</groupId>
  <artifactId>database-only-3.5</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <name>HA Task: a database-only application on Spring Boot 3.5</name>

  <properties>
    <java.version>25</java.version>
    <argLine>"-Djava.io.tmpdir=${project.build.directory}" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m</argLine>
    <spring-boot.aot.jvmArguments>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m</spring-boot.aot.jvmArguments>
    <!-- The latest patches of the minor versions that Spring Boot manages; see docs/dependencies.md. -->
    <jackson-bom.version>2.21.10</jackson-bom.version>
    <maven.deploy.skip>true</maven.deploy.skip>
    <skipTests>false</skipTests>
    <spring-boot.aot.skip>${skipTests}</spring-boot.aot.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-jdbc</artifactId>
    </dependency>
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.hatask</groupId>
      <artifactId>ha-spring-boot-starter</artifactId>
      <version>0.1.0-SNAPSHOT</version>
      <exclusions>
        <exclusion>
          <groupId>org.hatask</groupId>
          <artifactId>ha-zookeeper</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.hatask</groupId>
      <artifactId>ha-spring-boot-test</artifactId>
      <version>0.1.0-SNAPSHOT</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>../src/main/java</sourceDirectory>
    <testSourceDirectory>../src/test/java</testSourceDirectory>
    <resources>
      <resource>
        <directory>../src/main/resources</directory>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <dependencyConvergence/>
                <bannedDependencies>
                  <excludes>
                    <exclude>org.hatask:ha-zookeeper</exclude>
                    <exclude>org.apache.zookeeper</exclude>
                    <exclude>org.apache.curator</exclude>
                    <exclude>com.google.guava</exclude>
                    <exclude>org.xerial.snappy</exclude>
                    <exclude>io.netty:*-epoll</exclude>
                    <exclude>io.netty:netty-tcnative*</exclude>
                    <exclude>io.dropwizard.metrics</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>process-aot</id>
            <goals>
              <goal>process-aot</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
