// The connection to "signet agent". DESIGN.md describes the protocol, and cmd/signet/agent/pkcs11.go is its other end.
#ifndef SIGNET_AGENT_H
#define SIGNET_AGENT_H

#include <p11-kit/pkcs11.h>

_Static_assert(sizeof(CK_ULONG) == 8, "the protocol needs a 64-bit platform");

// The most data that a request or a response may carry.
#define MAX_DATA (1UL << 20)

enum operation { OP_SLOTS = 1, OP_TOKEN, OP_MECHANISMS, OP_MECHANISM, OP_FIND, OP_ATTRIBUTE, OP_SIGN_INIT, OP_SIGN };

struct request {
	CK_ULONG operation;
	CK_SLOT_ID slot;
	CK_OBJECT_HANDLE object;
	CK_ULONG type; // A mechanism or an attribute.
	CK_RSA_PKCS_PSS_PARAMS pss;
};

// agent_locate reads the socket's path from the environment. It must not run during agent_call.
CK_RV agent_locate(void);

// agent_call sends one request, and returns the agent's result. It follows the convention of PKCS #11 for output:
// *out_size is the capacity of out, and becomes the size of the response. If out is null, only the size is returned.
CK_RV agent_call(struct request request, const void *data, CK_ULONG data_size, void *out, CK_ULONG *out_size);

#endif
