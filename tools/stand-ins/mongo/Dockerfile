ARG BASE
FROM $BASE
COPY --from=stand-in:programs /out/gosu /
COPY prefix /usr/local
RUN echo mongodb:x:999:999::/data/db:/bin/sh >>/etc/passwd && echo mongodb:x:999: >>/etc/group \
 && install -d -o mongodb -g mongodb /data/db /data/configdb && mkdir /docker-entrypoint-initdb.d
COPY docker-entrypoint.sh /usr/local/bin/
ARG VERSION
ENV MONGO_MAJOR=$VERSION HOME=/data/db
VOLUME /data/db /data/configdb
ENTRYPOINT ["docker-entrypoint.sh"]
EXPOSE 27017
CMD ["mongod"]
