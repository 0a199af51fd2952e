// Each request has its own connection, so neither a fork of this process nor a restart of the agent needs handling.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent.h"

#define PROTOCOL_VERSION 1
#define TIMEOUT_SECONDS 60 // The agent gives up on the cluster sooner than this.

static struct sockaddr_un address = {AF_UNIX, "/run/signet-agent/pkcs11.sock"};

CK_RV agent_locate(void) {
	const char *path = secure_getenv("SIGNET_AGENT_SOCK");
	// nginx clears the environment of its workers, which then initialize the module again. They keep the path.
	if (!path || !*path) return CKR_OK;
	if (strlen(path) >= sizeof address.sun_path) {
		fputs("signet-pkcs11: SIGNET_AGENT_SOCK is too long to be the path of a socket\n", stderr);
		return CKR_GENERAL_ERROR;
	}
	memcpy(address.sun_path, path, strlen(path) + 1);
	return CKR_OK;
}

static bool connect_to_agent(int fd) {
	const struct timeval timeout = {TIMEOUT_SECONDS, 0};
	if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0) return false;
	if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0) return false;
	while (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
		if (errno != EINTR) return false;
	}
	return true;
}

static bool send_all(int fd, const void *data, size_t size) {
	for (size_t done = 0; done < size;) {
		ssize_t n = send(fd, (const char *)data + done, size - done, MSG_NOSIGNAL);
		if (n < 0 && errno != EINTR) return false;
		if (n > 0) done += (size_t)n;
	}
	return true;
}

static bool receive_all(int fd, void *data, size_t size) {
	for (size_t done = 0; done < size;) {
		ssize_t n = recv(fd, (char *)data + done, size - done, 0);
		if (n == 0) errno = ECONNRESET;
		if (n <= 0 && errno != EINTR) return false;
		if (n > 0) done += (size_t)n;
	}
	return true;
}

static bool send_request(int fd, struct request request, const void *data, size_t size) {
	struct {
		uint32_t length, version;
		struct request request;
	} header = {0, PROTOCOL_VERSION, request};
	header.length = htonl((uint32_t)(sizeof header - sizeof header.length + size));
	return send_all(fd, &header, sizeof header) && send_all(fd, data, size);
}

static bool receive_response(int fd, CK_RV *rv, void *out, CK_ULONG *out_size) {
	struct {
		uint32_t length, rv;
	} header;
	if (!receive_all(fd, &header, sizeof header)) return false;
	size_t size = ntohl(header.length) - sizeof header.rv; // A length that is too small wraps around.
	if (size > MAX_DATA) {
		errno = EPROTO;
		return false;
	}
	*rv = header.rv;
	if (*rv != CKR_OK) return true;
	if (out && size > *out_size) *rv = CKR_BUFFER_TOO_SMALL;
	*out_size = size;
	return !out || *rv != CKR_OK || receive_all(fd, out, size);
}

CK_RV agent_call(struct request request, const void *data, CK_ULONG data_size, void *out, CK_ULONG *out_size) {
	static atomic_bool failing;
	if (data_size > MAX_DATA) return CKR_DATA_LEN_RANGE;
	CK_RV rv = CKR_OK;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool ok = fd >= 0 && connect_to_agent(fd) && send_request(fd, request, data, data_size) &&
	          receive_response(fd, &rv, out, out_size);
	// PKCS #11 has no error messages, and tools would report only a missing key. Explain each outage once.
	if (!atomic_exchange(&failing, !ok) && !ok) {
		fprintf(stderr,
		        "signet-pkcs11: no response from the agent at %s: %s\n"
		        "hint: run this program with \"signet agent --key NAME -- COMMAND\", or set SIGNET_AGENT_SOCK to the "
		        "pkcs11.sock of an agent that this user may use\n",
		        address.sun_path, strerror(errno));
	}
	if (fd >= 0) close(fd);
	return ok ? rv : CKR_DEVICE_ERROR;
}
