<?xml version="1.0" encoding="UTF-8"?>
<Context docBase="{{ANCESTOR_Tomcat_base}}-{{ROBOCONF_DOMAIN}}/guestbook">
  <Parameter name="database" value="jdbc:mariadb://{{MySQL.ip}}:{{MySQL.port}}/{{MySQL.database}}?user={{MySQL.user}}"/>
  <Parameter name="where" value="{{ROBOCONF_INSTANCE_PATH}}"/>
  <!-- The search for tags and annotations in libraries is disabled: there are none, and it takes most of the time. -->
  <JarScanner scanClassPath="false" scanManifest="false">
    <JarScanFilter defaultTldScan="false" defaultPluggabilityScan="false"/>
  </JarScanner>
</Context>
