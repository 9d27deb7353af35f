ARG BASE
FROM $BASE
COPY prefix /usr/local
ARG VERSION
ENV PATH=/usr/local/bin:$PATH LANG=C.UTF-8 PYTHON_VERSION=$VERSION
# For pip, Poetry and uv, which have their own certificates.
ENV PIP_CERT=/etc/ssl/certs/ca-certificates.crt
ENV REQUESTS_CA_BUNDLE=$PIP_CERT SSL_CERT_FILE=$PIP_CERT
CMD ["python3"]
