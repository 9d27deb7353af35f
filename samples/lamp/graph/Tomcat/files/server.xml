<?xml version="1.0" encoding="UTF-8"?>
<!-- One connector, one host. Applications are described in conf/Catalina/localhost; Tomcat looks there every second. -->
<Server port="-1">
  <Listener className="org.apache.catalina.core.JreMemoryLeakPreventionListener"/>
  <Service name="Catalina">
    <Connector port="${lamp.port}" protocol="HTTP/1.1" connectionTimeout="20000" maxThreads="50"/>
    <Engine name="Catalina" defaultHost="localhost" backgroundProcessorDelay="1">
      <Host name="localhost" appBase="webapps" unpackWARs="false" autoDeploy="true"/>
    </Engine>
  </Service>
</Server>
