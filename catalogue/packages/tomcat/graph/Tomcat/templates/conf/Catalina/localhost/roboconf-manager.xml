<?xml version="1.0" encoding="UTF-8"?>
<!-- The manager answers only on the socket: that connector has no port, which reads as -1. -->
<Context privileged="true">
  <Valve className="org.apache.catalina.valves.RemoteAddrValve" addConnectorPort="true" allow=".*;-1" denyStatus="404"/>
  <JarScanner scanClassPath="false"/>
</Context>
