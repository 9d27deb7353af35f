<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>shop</groupId>
  <artifactId>shop</artifactId>
  <version>1</version>
  <packaging>war</packaging>
  <build>
    <plugins><plugin><artifactId>maven-war-plugin</artifactId><version>3.4.0</version></plugin></plugins>
  </build>
</project>
