"one" as <%= System.getProperty("user.name") %>
