ARG BASE
FROM $BASE
COPY prefix /usr/local
ARG VERSION
# With nodedir, node-gyp does not download headers.
ENV NODE_VERSION=$VERSION YARN_VERSION=1.22.22 NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt \
    npm_config_nodedir=/usr/local
RUN echo node:x:1000:1000::/home/node:/bin/sh >>/etc/passwd && echo node:x:1000: >>/etc/group \
 && mkdir /home/node && chown node:node /home/node \
 && npm install --global --no-audit yarn@$YARN_VERSION && rm -rf /root/.npm
COPY docker-entrypoint.sh /usr/local/bin/
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["node"]
