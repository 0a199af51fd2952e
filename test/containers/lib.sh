# Functions shared by the container tests. Source this file; do not run it.
# shellcheck shell=bash
# shellcheck source=../../scripts/support/lib.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/../../scripts/support/lib.sh"

# The directory that keeps the images and Docker's build cache between runs.
work=${SIGNET_CONTAINERS_WORK:?start this script with test/containers/run}

# The sandbox's own address, and the server on it that replaces Debian's mirror and the Go module proxy.
sandbox_address=10.200.0.1
mirror=http://$sandbox_address:8000

step() { printf '== %s %s\n' "$(date +%T)" "$1"; }

# await COMMAND... repeats a command until it succeeds. After five minutes, it fails with the last output.
await() {
	local deadline=$((SECONDS + 300)) output
	until output=$("$@" 2>&1); do
		((SECONDS < deadline)) || fail "timed out waiting for: $*" "$output"
		sleep 1
	done
}

# expect WHAT WANTED ACTUAL fails unless the two values are equal.
expect() {
	[[ $3 == "$2" ]] || fail "$1 is \"$3\", but should be \"$2\""
}

# start_docker starts a Docker engine in the sandbox, with the stand-in images and the mirror.
start_docker() {
	python3 -m http.server --bind "$sandbox_address" --directory "$work/mirror" "${mirror##*:}" >mirror.log 2>&1 &

	say '{}' >docker.json
	export DOCKER_BUILDKIT=1
	# No DNS server listens there, so the lookup of a stopped container fails immediately, as on a real network.
	dockerd --config-file docker.json --data-root "$work/docker" --exec-opt native.cgroupdriver=cgroupfs \
		--dns "$sandbox_address" >docker.log 2>&1 &
	await docker info
	await curl -fsS "$mirror/debian/Packages"

	# A run that was interrupted may have left containers and volumes.
	docker ps --all --quiet | xargs --no-run-if-empty docker rm --force >/dev/null
	docker volume ls --quiet | xargs --no-run-if-empty docker volume rm >/dev/null
	docker network prune --force >/dev/null

	has_image debian:13-slim || docker import "$work/images/debian-root.tar" debian:13-slim
	has_image localhost/pause:1 ||
		docker import --change 'ENTRYPOINT ["/pause"]' "$work/images/pause-root.tar" localhost/pause:1
}

has_image() { docker image inspect "$1" >/dev/null 2>&1; }

# save_image NAME writes localhost/signet:NAME and the pause image to images/NAME.tar, for the kubelet.
save_image() {
	docker save --output "$work/images/$1.tar" "localhost/signet:$1" localhost/pause:1
}

# make_go_image makes the stand-in for the Dockerfile's Go image, from the Debian stand-in, gcc, and this machine's Go.
make_go_image() {
	local name
	name=$(grep -o 'golang:[^ ]*' "$root/Dockerfile")
	docker build --quiet --tag "$name" --file - "$(realpath "$work/goroot")" <<END
FROM debian:13-slim
RUN apt-get update && apt-get install -y --no-install-recommends gcc libc6-dev && rm -rf /var/lib/apt/lists/*
COPY . /usr/local/go
ENV PATH=/usr/local/go/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENV GOPATH=/go GOTOOLCHAIN=local GOPROXY=$mirror/go GOSUMDB=off
END
}
