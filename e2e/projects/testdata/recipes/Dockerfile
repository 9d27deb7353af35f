FROM busybox
ARG VERSION
RUN printf %s "$VERSION" >/version
VOLUME /volume
