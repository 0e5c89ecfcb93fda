# `make image` supplies the binary, the build machine's CA certificates and an empty directory. No base image is pulled.
FROM scratch
ARG VERSION=unknown
LABEL org.opencontainers.image.title="licet" \
      org.opencontainers.image.description="A clustered floating-license server" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}"
COPY licet /licet
# To verify identity providers, mail servers and webhooks.
COPY ca-certificates.crt /etc/ssl/certs/
# A new named volume inherits the owner of the directory that it is mounted on.
COPY --chown=65532:65532 empty /etc/licet
COPY --chown=65532:65532 empty /var/lib/licet
USER 65532:65532
# 7001 for clients, 7101 for other nodes, 7201 for gossip (TCP and UDP).
EXPOSE 7001 7101 7201 7201/udp
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=4s --start-period=30s --retries=3 \
    CMD ["/licet", "cluster", "alive", "--endpoints", "https://127.0.0.1:7001", "--ca", "/etc/licet/ca.pem", "--timeout", "3s"]
ENTRYPOINT ["/licet"]
CMD ["server", "--config", "/etc/licet/licet.yaml"]
