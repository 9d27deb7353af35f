ARG BASE
FROM $BASE
COPY --from=stand-in:programs /out/nginx /
COPY nginx.conf /etc/nginx/
COPY default.conf /etc/nginx/conf.d/
COPY docker-entrypoint.sh /
COPY docker-entrypoint.d /docker-entrypoint.d
RUN echo nginx:x:101:101::/nonexistent:/bin/false >>/etc/passwd && echo nginx:x:101: >>/etc/group \
 && mkdir -p /var/log/nginx /var/cache/nginx /usr/share/nginx/html && ln -s /var/cache/nginx /var/lib/nginx \
 && ln -s /dev/stdout /var/log/nginx/access.log && ln -s /dev/stderr /var/log/nginx/error.log \
 && echo '<h1>Welcome to nginx!</h1>' >/usr/share/nginx/html/index.html
ENTRYPOINT ["/docker-entrypoint.sh"]
EXPOSE 80
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]
