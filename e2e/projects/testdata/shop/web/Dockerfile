FROM busybox
ARG EDITION
ENV EDITION=$EDITION
WORKDIR /www
COPY about.sh cgi-bin/about
COPY visit.sh cgi-bin/visit
COPY version .
CMD ["httpd", "-f", "-p", "8000"]
