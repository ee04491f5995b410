<?xml version="1.0" encoding="UTF-8"?>
<!-- An application with the documented setup: Spring Boot's parent, our BOM before Spring Cloud's BOM, and the starter.
     It inherits nothing from this project. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
    <relativePath/>
  </parent>

  <groupId>com.example</groupId>
  <artifactId>user-app-3.5</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <name>HA Task: user application on Spring Boot 3.5</name>

  <properties>
    <java.version>25</java.version>
    <argLine>"-Djava.io.tmpdir=${project.build.directory}" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m</argLine>
    <spring-boot.aot.jvmArguments>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m</spring-boot.aot.jvmArguments>
    <!-- The latest patches of the minor versions that Spring Boot manages; see docs/dependencies.md. -->
    <tomcat.version>10.1.63</tomcat.version>
    <netty.version>4.1.142.Final</netty.version>
    <jackson-bom.version>2.21.10</jackson-bom.version>
    <maven.deploy.skip>true</maven.deploy.skip>
    <skipTests>false</skipTests>
    <spring-boot.aot.skip>${skipTests}</spring-boot.aot.skip>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-bom</artifactId>
        <version>0.1.0-SNAPSHOT</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.springframework.cloud</groupId>
        <artifactId>spring-cloud-dependencies</artifactId>
        <version>2025.0.3</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
    </dependency>
    <dependency>
      <groupId>org.hatask</groupId>
      <artifactId>ha-spring-boot-starter</artifactId>
      <version>0.1.0-SNAPSHOT</version>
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
    <!-- Not part of a user's setup: starts processes for the tests. The exclusion keeps dependencyConvergence unaffected. -->
    <dependency>
      <groupId>org.hatask</groupId>
      <artifactId>test-support</artifactId>
      <version>0.1.0-SNAPSHOT</version>
      <classifier>unconfigured</classifier>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- A test uses DevTools to restart the application in a child process. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-devtools</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- For the JPA tests. Other tests disable the data source. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-data-jpa</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>../src/main/java</sourceDirectory>
    <testSourceDirectory>../src/test/java</testSourceDirectory>
    <testResources>
      <testResource>
        <directory>../src/test/resources</directory>
      </testResource>
    </testResources>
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
                <!-- The documented setup must give the versions with security fixes. -->
                <bannedDependencies>
                  <excludes>
                    <exclude>org.apache.zookeeper:*:(,3.9.7)</exclude>
                    <exclude>org.apache.curator:*:(,5.9.0)</exclude>
                    <exclude>io.netty:netty-handler:(,4.1.142.Final)</exclude>
                    <exclude>com.fasterxml.jackson.core:jackson-databind:(,2.21.10)</exclude>
                    <exclude>tools.jackson.core:*</exclude>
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
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <testExcludes>
            <!-- This test runs only on Spring Boot 4.2. -->
            <testExclude>**/ShedLockMigrationIT.java</testExclude>
          </testExcludes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <!-- boot-versions takes the JDBC libraries from this class path. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <outputFile>${project.build.directory}/classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
