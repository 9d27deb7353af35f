ARG BASE
FROM $BASE
COPY prefix /usr/local
ARG VERSION
ENV GOLANG_VERSION=$VERSION GOTOOLCHAIN=local GOPATH=/go PATH=/go/bin:/usr/local/go/bin:$PATH
# conda-forge builds this Go without cgo. The official one has it if there is a compiler.
RUN if command -v gcc; then printf 'CGO_ENABLED=1\nCC=gcc\nCXX=g++\n' >>/usr/local/go/go.env; fi
RUN mkdir -p /go/src /go/bin && chmod -R 1777 /go
WORKDIR /go
