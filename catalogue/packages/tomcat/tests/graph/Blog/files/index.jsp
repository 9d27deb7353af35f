<%@ page contentType="text/plain" session="false" trimDirectiveWhitespaces="true" %>
<%= request.getContextPath() + "|" + application.getInitParameter("DATABASE_URL") %>
