<?xml version="1.0" encoding="UTF-8"?>
<!-- Has no parent, so that it manages only our modules, ZooKeeper and Curator. It must not manage a library that Spring Boot
     manages: an imported BOM overrides Spring Boot's parent POM, and would downgrade that library under a later Spring Boot. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>org.hatask</groupId>
  <artifactId>ha-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>HA Task: BOM</name>
  <description>The versions of all modules of HA Task, and of ZooKeeper and Curator, to be imported into dependency management</description>

  <properties>
    <ha.curator.version>5.9.0</ha.curator.version>
    <ha.zookeeper.version>3.9.6</ha.zookeeper.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-engine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-spring-boot-autoconfigure</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-spring-boot-test</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-spring-boot3</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-spring-boot4</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hatask</groupId>
        <artifactId>ha-spring-boot4-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <!-- Spring Cloud's BOM manages an older Curator, which brings an older ZooKeeper. -->
      <dependency>
        <groupId>org.apache.zookeeper</groupId>
        <artifactId>zookeeper</artifactId>
        <version>${ha.zookeeper.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.zookeeper</groupId>
        <artifactId>zookeeper-jute</artifactId>
        <version>${ha.zookeeper.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-client</artifactId>
        <version>${ha.curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-framework</artifactId>
        <version>${ha.curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-recipes</artifactId>
        <version>${ha.curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-x-discovery</artifactId>
        <version>${ha.curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-test</artifactId>
        <version>${ha.curator.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>
</project>
