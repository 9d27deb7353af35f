FROM busybox AS folders
RUN mkdir -p /out/data && chown 65532 /out/data

FROM scratch
COPY --from=folders /out /
COPY server /
COPY version /srv/
ENV GREETING=hello
USER 65532:65532
WORKDIR /srv
VOLUME /data
EXPOSE 8080
STOPSIGNAL SIGUSR1
HEALTHCHECK --interval=5s CMD ["/server", "health"]
ENTRYPOINT ["/server"]
CMD ["serve"]
