# Builds Signet's image from source. You need only Docker with BuildKit, or Podman:
#   docker build -t signet .
# docs/operate/containers.md explains how to run it.

# The compilers run on this machine's architecture, even if the image is for the other one.
FROM --platform=$BUILDPLATFORM golang:1.26-trixie AS programs
ARG BUILDARCH
ARG TARGETARCH
RUN case "$TARGETARCH" in \
      "$BUILDARCH") ln -s "$(command -v gcc)" /usr/local/bin/target-gcc; exit ;; \
      amd64) compiler=x86_64-linux-gnu-gcc package=gcc-x86-64-linux-gnu ;; \
      arm64) compiler=aarch64-linux-gnu-gcc package=gcc-aarch64-linux-gnu ;; \
      *) echo "can't build for $TARGETARCH; use linux/amd64 or linux/arm64" >&2; exit 1 ;; \
    esac \
 && apt-get update \
 && apt-get install -y --no-install-recommends "$package" "libc6-dev-$TARGETARCH-cross" \
 && ln -s "/usr/bin/$compiler" /usr/local/bin/target-gcc

WORKDIR /src
COPY . .
ENV CGO_ENABLED=1 CC=target-gcc GOARCH=$TARGETARCH GOFLAGS="-trimpath -buildvcs=false -tags=libcrypto,netgo,osusergo"
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    version=$(sed -n 's/^const Version = "\([^"]*\)".*/\1/p' cmd/signet/buildinfo/buildinfo.go) \
 && go build -C cmd/signet -ldflags '-s -w' -o /package/usr/bin/ . \
 && go build -C cmd/signet-seal-cloud -ldflags '-s -w' -o /package/usr/bin/ . \
 && go build -C cmd/signet-seal-pkcs11 -ldflags '-s -w' -o /package/usr/bin/ . \
 && go build -C cmd/signet-kube -ldflags "-s -w -X main.version=$version" -o /package/usr/bin/ . \
 && ln -s signet /package/usr/bin/signet-gpg \
 && install -D -m 0644 -t /package/usr/share/signet deploy/roles/roles.hcl

# scripts/release copies everything from the next line on into the release's Containerfile.
FROM debian:13-slim
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libssl3t64 openssl tini && rm -rf /var/lib/apt/lists/*
RUN groupadd --gid 65532 signet && useradd --uid 65532 --gid signet --key UID_MAX=65532 --home-dir /nonexistent --shell /usr/sbin/nologin signet
RUN install -d -m 0700 -o signet -g signet /var/lib/signet
# Copying the directory, and not each file, keeps signet-gpg a symbolic link.
COPY --from=programs /package/usr/bin/ /usr/bin/
COPY --from=programs /package/usr/share/signet/ /usr/share/signet/
RUN signet version -o json | grep '"rsa": "libcrypto '
# The user is numeric, because Kubernetes cannot tell from a name that the user is not root.
USER 65532:65532
VOLUME /var/lib/signet
EXPOSE 8200 8201

# A sealed node is healthy, because an orchestrator that restarted it would discard the shares entered so far.
# The check works without the node's configuration:
#   1. A container that runs something other than a server is healthy. The brackets keep grep from finding a grep.
#   2. A server must have a listening socket (state 0A). The cluster port, 8201 or hex 2009, opens too early to count.
#   3. Port 8200 must not hang. Any reply to a TLS handshake will do, including an error from plain HTTP.
#      A plain HTTP request would make a node with TLS log a warning.
HEALTHCHECK --interval=5s --timeout=15s --retries=6 --start-period=10m CMD \
    grep -qszx 'serve[r]' /proc/[0-9]*/cmdline || exit 0; \
    awk -v user="$(id -u)" '$4 == "0A" && $8 == user && $2 !~ /:2009$/ { found = 1 } END { exit !found }' /proc/net/tcp* \
      || exit 1; \
    timeout 10 openssl s_client -connect 127.0.0.1:8200 </dev/null >/dev/null 2>&1; \
    test $? != 124

# tini forwards signals, and reaps the processes that a seal command leaves behind. With -s, it also works
# when it isn't process 1, as under docker run --init.
ENTRYPOINT ["/usr/bin/tini", "-s", "--", "/usr/bin/signet"]
CMD ["server", "--config", "/etc/signet/signet.hcl"]
