ARG BASE
FROM $BASE
# The most used part of buildpack-deps, which is below the tags without "slim" or "alpine".
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates curl g++ git libffi-dev libpq-dev libssl-dev make \
      netbase pkg-config procps python3 unzip wget xz-utils zlib1g-dev \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/archives/*.deb
