<?xml version="1.0" encoding="UTF-8"?>
<!-- The text interface of Tomcat's manager. conf/Catalina/localhost/roboconf-manager.xml says who can reach it. -->
<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee" version="6.0" metadata-complete="true">
  <servlet>
    <servlet-name>manager</servlet-name>
    <servlet-class>org.apache.catalina.manager.ManagerServlet</servlet-class>
  </servlet>
  <servlet-mapping>
    <servlet-name>manager</servlet-name>
    <url-pattern>/*</url-pattern>
  </servlet-mapping>
</web-app>
