ARG BASE
FROM $BASE
COPY prefix /usr/local
ENV MAVEN_HOME=/usr/share/maven MAVEN_CONFIG=/root/.m2
RUN mkdir -p /usr/share && ln -s "$(dirname "$(dirname "$(readlink -f /usr/local/bin/mvn)")")" $MAVEN_HOME
COPY mvn-entrypoint.sh /usr/local/bin/
ENTRYPOINT ["/usr/local/bin/mvn-entrypoint.sh"]
CMD ["mvn"]
