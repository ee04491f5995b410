<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.hatask</groupId>
    <artifactId>ha-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>ha-modules</artifactId>
  <packaging>pom</packaging>
  <name>HA Task: published modules</name>
  <description>The compiler checks and test libraries of all published modules</description>

  <modules>
    <module>api</module>
    <module>jackson</module>
    <module>codec</module>
    <module>coordination</module>
    <module>core</module>
    <module>durable</module>
    <module>jdbc</module>
    <module>zookeeper</module>
    <module>actuator</module>
    <module>spring-boot3</module>
    <module>spring-boot4</module>
    <module>spring-boot4-starter</module>
    <module>spring-boot-test</module>
    <module>bom</module>
  </modules>

  <properties>
    <!-- The version of our own copy. The applications of the tests keep the version that the parent POM sets. -->
    <jackson-3-bom.version>3.3.1</jackson-3-bom.version>
    <!-- Modules that import Jackson set this to "package". See docs/development/decisions/values.md. -->
    <relocation.phase>none</relocation.phase>
    <relocation.subpackage/>
  </properties>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <executions>
            <execution>
              <id>default-jar</id>
              <configuration>
                <archive>
                  <manifestEntries>
                    <!-- Each module sets this property. Never change a released name. -->
                    <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
                  </manifestEntries>
                </archive>
              </configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- Starts the longest tests first. -->
          <runOrder>reversealphabetical</runOrder>
          <systemPropertyVariables>
            <!-- The conditions that unit tests wait for are cheap to check. -->
            <patience.poll-interval>PT0.025S</patience.poll-interval>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <configuration>
          <createDependencyReducedPom>false</createDependencyReducedPom>
          <relocations>
            <relocation>
              <pattern>tools.jackson${relocation.subpackage}</pattern>
              <!-- Outside of org.hatask, so that the codec treats these classes as a library. -->
              <shadedPattern>shaded.hatask.jackson${relocation.subpackage}</shadedPattern>
            </relocation>
            <!-- Jackson 3 shares the annotations with Jackson 2. -->
            <relocation>
              <pattern>com.fasterxml.jackson.annotation</pattern>
              <shadedPattern>shaded.hatask.jackson.annotation</shadedPattern>
            </relocation>
          </relocations>
        </configuration>
        <executions>
          <!-- Makes the classes in the jar refer to the copy in ha-jackson. Adds no library to the jar. -->
          <execution>
            <id>relocate</id>
            <goals>
              <goal>shade</goal>
            </goals>
            <phase>${relocation.phase}</phase>
            <configuration>
              <artifactSet>
                <includes>
                  <include>${project.groupId}:${project.artifactId}</include>
                </includes>
              </artifactSet>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <!-- The relocation rewrites even an unchanged jar. With the new date, every build would compile the other modules again. -->
          <execution>
            <id>keep-date</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>${relocation.phase}</phase>
            <configuration>
              <target>
                <touch>
                  <fileset file="${project.build.directory}/original-${project.build.finalName}.jar"/>
                  <globmapper from="original-*" to="${project.build.directory}/*"/>
                </touch>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>!library</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>org.hatask</groupId>
          <artifactId>test-support</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-starter-test</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>extended</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <!-- Checks all comments. JavadocTest checks that the API has them. -->
                    <arg>-Xdoclint:all/private,-missing</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Adds the licence to the jars. -->
    <profile>
      <id>release</id>
      <build>
        <resources>
          <resource>
            <directory>src/main/resources</directory>
          </resource>
          <resource>
            <targetPath>META-INF</targetPath>
            <directory>${maven.multiModuleProjectDirectory}</directory>
            <includes>
              <include>LICENSE</include>
            </includes>
          </resource>
        </resources>
      </build>
    </profile>
  </profiles>
</project>
