ARG BASE
FROM $BASE
COPY --from=stand-in:programs /out/gosu /
COPY prefix /usr/local
RUN echo mysql:x:999:999::/var/lib/mysql:/bin/bash >>/etc/passwd && echo mysql:x:999: >>/etc/group \
 && install -d -o mysql -g mysql -m 1777 /var/lib/mysql /run/mysqld \
 && mkdir -p /docker-entrypoint-initdb.d /etc/mysql/conf.d \
 && printf '%s\n' '[client]' socket=/run/mysqld/mysqld.sock '[mysqld]' socket=/run/mysqld/mysqld.sock \
      datadir=/var/lib/mysql skip-name-resolve '!includedir /etc/mysql/conf.d/' >/etc/my.cnf
COPY docker-entrypoint.sh /usr/local/bin/
ARG VERSION
ENV MYSQL_MAJOR=$VERSION MYSQL_VERSION=$VERSION
VOLUME /var/lib/mysql
ENTRYPOINT ["docker-entrypoint.sh"]
EXPOSE 3306 33060
CMD ["mysqld"]
