# The Gramme image. Build it in the top directory of the source tree:
#
#   docker build -f packaging/container/Dockerfile -t gramme:0.6.0 .
FROM debian:12-slim AS build
# The build context has no git history. --build-arg SOURCE_COMMIT="$(tools/source-commit)" names the commit.
ARG SOURCE_COMMIT
COPY . /src
RUN /src/tools/install-deps deb && /src/tools/deb

FROM debian:12-slim
COPY --from=build /src/build/deb/gramme_*.deb /tmp/
# The package creates a single-node cluster, whose secret must not be part of an image.
RUN groupadd --gid 10001 gramme && useradd --uid 10001 --gid 10001 --home-dir /tmp gramme \
    && apt-get update -qq \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ca-certificates /tmp/gramme_*.deb \
    && rm -rf /tmp/*.deb /var/lib/apt/lists/* /var/lib/gramme/* /etc/gramme \
    && install -d /etc/gramme/secrets
COPY packaging/container/entrypoint /usr/local/bin/gramme-entrypoint
ENV GRAMME_NAME=n1 \
    GRAMME_DATA=/var/lib/gramme \
    GRAMME_RESP=0.0.0.0:7379 \
    GRAMME_PEER=0.0.0.0:7390 \
    GRAMME_CREDENTIALS=/tmp/gramme-credentials \
    TMPDIR=/tmp
USER 10001:10001
VOLUME /var/lib/gramme
EXPOSE 7370 7379 7380 7390
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["gramme", "wait", "ready", "--timeout", "5s"]
ENTRYPOINT ["gramme-entrypoint"]
CMD ["server"]
