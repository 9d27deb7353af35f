ARG BASE
FROM $BASE
# With a system table in the data folder, Debian's package does not initialise it.
RUN groupadd -g 999 mysql && useradd -u 999 -g mysql -d /var/lib/mysql mysql \
 && mkdir -p /var/lib/mysql/mysql && touch /var/lib/mysql/mysql/user.frm && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends gosu mariadb-server pwgen tzdata \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/archives/*.deb /var/lib/mysql \
 && install -d -o mysql -g mysql -m 1777 /var/lib/mysql /run/mysqld && mkdir /docker-entrypoint-initdb.d \
 && sed -i -E '/^(bind-address|user)\b/d' /etc/mysql/mariadb.conf.d/50-server.cnf \
 && printf '[mariadbd]\nskip-name-resolve\n' >/etc/mysql/mariadb.conf.d/05-names.cnf
COPY *.sh /usr/local/bin/
ENV LANG=C.UTF-8 MARIADB_VERSION=10.11
VOLUME /var/lib/mysql
ENTRYPOINT ["docker-entrypoint.sh"]
EXPOSE 3306
CMD ["mariadbd"]
