ARG BASE
FROM $BASE
COPY --from=stand-in:programs /out/gosu /
COPY prefix /usr/local
RUN echo redis:x:999:999::/home/redis:/bin/sh >>/etc/passwd && echo redis:x:999: >>/etc/group \
 && mkdir /data && chown redis:redis /data
COPY docker-entrypoint.sh /usr/local/bin/
COPY redis-server.sh /usr/local/sbin/redis-server
ARG VERSION
ENV REDIS_VERSION=$VERSION
VOLUME /data
WORKDIR /data
ENTRYPOINT ["docker-entrypoint.sh"]
EXPOSE 6379
CMD ["redis-server"]
