# Programs of Debian with their libraries, in /out/NAME. Other stand-ins copy these folders, also those without Debian.
ARG BASE
FROM $BASE
RUN apt-get update && apt-get install -y --no-install-recommends gettext-base gosu locales nginx
COPY collect.sh /
RUN /collect.sh glibc /usr/bin/getent /usr/lib/*/libstdc++.so.6 /usr/lib/*/libz.so.1 /usr/lib/*/libdl.so.2 \
      /usr/lib/*/libpthread.so.0 /usr/lib/*/librt.so.1 /usr/lib/*/libutil.so.1 /usr/lib/*/libresolv.so.2 \
      /usr/lib/*/libcrypt.so.1 /usr/lib/locale/C.utf8 \
 && cp -L --parents $(ldd /bin/sh | awk '/ld-linux/ { print $1 }') /out/glibc
RUN /collect.sh gosu /usr/sbin/gosu \
 && /collect.sh nginx /usr/sbin/nginx /usr/bin/envsubst /etc/nginx/mime.types /etc/nginx/*_params \
 && localedef --no-archive -i en_US -f UTF-8 en_US.UTF-8 \
 && /collect.sh postgres /usr/sbin/gosu /usr/bin/bash /usr/bin/locale /usr/lib/locale/en_US.utf8
