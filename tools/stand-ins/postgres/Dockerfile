ARG BASE
FROM $BASE
# The official image has bash, also with Alpine.
COPY --from=stand-in:programs /out/postgres /
COPY prefix /usr/local
ARG VERSION
ARG DATA
ARG VOLUME
RUN id=999 && if [ ! -e /bin/bash ]; then id=70 && ln -s /usr/bin/bash /bin/bash; fi \
 && echo postgres:x:$id:$id::/var/lib/postgresql:/bin/bash >>/etc/passwd && echo postgres:x:$id: >>/etc/group \
 && mkdir -p /docker-entrypoint-initdb.d /run/postgresql $VOLUME \
 && chown -R postgres:postgres /run/postgresql /var/lib/postgresql && chmod 3777 /run/postgresql && chmod 1777 $VOLUME \
 && printf '%s\n' "listen_addresses = '*'" "unix_socket_directories = '/var/run/postgresql, /tmp'" \
      >>"$(find /usr/local/share -name postgresql.conf.sample)"
COPY docker-entrypoint.sh /usr/local/bin/
ENV LANG=en_US.utf8 PG_MAJOR=$VERSION PGDATA=$DATA
VOLUME $VOLUME
ENTRYPOINT ["docker-entrypoint.sh"]
STOPSIGNAL SIGINT
EXPOSE 5432
CMD ["postgres"]
