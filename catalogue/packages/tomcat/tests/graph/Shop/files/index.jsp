<%@ page contentType="text/plain" session="false" trimDirectiveWhitespaces="true" %>
<%@ page import="javax.naming.InitialContext, org.apache.tomcat.dbcp.dbcp2.BasicDataSource" %>
<%
  BasicDataSource pool = (BasicDataSource) new InitialContext().lookup("java:comp/env/jdbc/database");
  Class.forName(pool.getDriverClassName());
  out.print(String.join("|", request.getParameter("token"), System.getProperty("user.name"),
      application.getInitParameter("GREETING"), application.getInitParameter("DATABASE_URL"),
      pool.getUrl(), pool.getUsername()));
%>
