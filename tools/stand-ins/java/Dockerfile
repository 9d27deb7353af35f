ARG BASE
FROM $BASE
COPY prefix /usr/local
ARG VERSION
ENV JAVA_HOME=/opt/java/openjdk PATH=/opt/java/openjdk/bin:$PATH LANG=C.UTF-8 JAVA_VERSION=$VERSION
RUN mkdir /opt/java && ln -s "$(dirname "$(dirname "$(readlink -f /usr/local/bin/javac)")")" $JAVA_HOME \
 && for file in /usr/local/share/ca-certificates/*.crt; do \
      [ ! -e "$file" ] || keytool -importcert -noprompt -storepass changeit -alias "$file" -file "$file" \
        -keystore "$(find $JAVA_HOME/ -path '*/security/cacerts')" || exit 1; \
    done
COPY __cacert_entrypoint.sh /
ENTRYPOINT ["/__cacert_entrypoint.sh"]
CMD ["jshell"]
