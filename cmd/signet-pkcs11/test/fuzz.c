// A libFuzzer target that plays a broken agent. Link it with the module's sources and -Wl,--wrap=connect.
#include <assert.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../agent.h"

static const uint8_t *rest;
static size_t rest_size;
static int peer = -1;

// Each connection receives the next part of the input, whose first two bytes give its length. If the length is odd,
// the part is the whole response. Otherwise it follows a valid header, so that the fuzzer reaches the later calls.
int __wrap_connect(int fd, const struct sockaddr *address, socklen_t address_size) {
	(void)address, (void)address_size;
	int pair[2];
	if (rest_size < 2 || socketpair(AF_UNIX, SOCK_STREAM, 0, pair) != 0) return -1;
	size_t size = rest[0] + 256U * (rest[1] & 1);
	if (size > rest_size - 2) size = rest_size - 2;
	close(peer);
	peer = pair[1];
	const uint8_t header[8] = {0, 0, (uint8_t)((size + 4) >> 8), (uint8_t)(size + 4)};
	if (size % 2 == 0) send(peer, header, sizeof header, 0);
	send(peer, rest + 2, size, 0);
	shutdown(peer, SHUT_WR);
	rest += 2 + size;
	rest_size -= 2 + size;
	dup2(pair[0], fd);
	return close(pair[0]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
	rest = data;
	rest_size = size;
	CK_ULONG list[64], n = 2, session = 0;
	CK_BYTE out[64], digest[32] = {0};
	CK_ATTRIBUTE attribute = {CKA_LABEL, out, sizeof out};
	C_Initialize(NULL);
	C_OpenSession(0, CKF_SERIAL_SESSION, NULL, NULL, &session);
	if (C_GetSlotList(CK_TRUE, list, &n) == CKR_OK) assert(n <= 2);
	C_GetMechanismInfo(0, CKM_ECDSA, &(CK_MECHANISM_INFO){0});
	C_FindObjectsInit(session, NULL, 0);
	if (C_FindObjects(session, list, 64, &n) == CKR_OK) assert(n <= 32);
	if (C_GetAttributeValue(session, 1, &attribute, 1) == CKR_OK) assert(attribute.ulValueLen <= sizeof out);
	C_SignInit(session, &(CK_MECHANISM){CKM_ECDSA, NULL, 0}, 1);
	C_SignUpdate(session, digest, sizeof digest);
	n = sizeof out;
	if (C_SignFinal(session, out, &n) == CKR_OK) assert(n <= sizeof out);
	C_Finalize(NULL);
	return 0;
}
