# The lamp for BenchmarkLampUp, which fills in the image and the folder of the sample, and renders its templates.
x-machine: &machine
  image: IMAGE
  init: true
  entrypoint: [bash, -ec]
  volumes: ['LAMP/graph:/graph:ro', '.:/rendered:ro']
x-often: &often {interval: 500ms, retries: 240}

x-app: &app
  <<: *machine
  command:
    - |
      mkdir -p /tomcat/{conf/Catalina/localhost,logs,temp,webapps,work}
      cp /graph/Tomcat/files/*.xml /tomcat/conf/
      cp -r /graph/GuestBook/files/guestbook /tomcat/
      install -D -t /tomcat/guestbook/WEB-INF/lib /usr/share/java/mariadb-java-client.jar
      sed "s/\$${HOSTNAME}/$$HOSTNAME/" /rendered/ROOT.xml >/tomcat/conf/Catalina/localhost/ROOT.xml
      ln -s /tomcat /tomcat-compose
      base=/tomcat ROBOCONF_DOMAIN=compose port=8080 exec bash /graph/Tomcat/scripts/run.sh
  healthcheck:
    <<: *often
    test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/8080 && printf "GET / HTTP/1.0\r\n\r\n" >&3 && head -n 1 <&3 | grep 200']
  depends_on: {back: {condition: service_healthy}}

services:
  back:
    <<: *machine
    command:
      - |
        useradd --system mysql
        install -d -o mysql /data
        install -m 644 /rendered/guestbook.sql /data/
        ROBOCONF_DATA_DIR=/data bash /graph/MySQL/scripts/deploy.sh
        exec mariadbd --no-defaults --user=mysql --datadir=/data/mysql --socket=mysql.sock --bind-address=0.0.0.0 \
          --skip-name-resolve --innodb-log-file-size=8M --log-warnings=1 --init-file=/data/guestbook.sql
    healthcheck:
      <<: *often
      test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/3306']
  app1: {<<: *app, hostname: app1}
  app2: {<<: *app, hostname: app2}
  front:
    <<: *machine
    command: ['exec haproxy -db -f /rendered/haproxy.cfg']
    ports: ['80']
    depends_on: {app1: {condition: service_healthy}, app2: {condition: service_healthy}}
