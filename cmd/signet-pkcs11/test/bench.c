// The benchmark's client. For each number on stdin, it makes that many ECDSA signatures, and then prints a line.
#include <p11-kit/pkcs11.h>
#include <stdio.h>

int main(void) {
	CK_ULONG session, key, n, kind = CKO_PRIVATE_KEY;
	if (C_Initialize(NULL) || C_OpenSession(0, CKF_SERIAL_SESSION, NULL, NULL, &session)) return 1;
	if (C_FindObjectsInit(session, &(CK_ATTRIBUTE){CKA_CLASS, &kind, sizeof kind}, 1)) return 1;
	if (C_FindObjects(session, &key, 1, &n) || n != 1) return 1;
	while (scanf("%lu", &n) == 1) {
		for (; n > 0; n--) {
			CK_BYTE digest[32] = {1}, signature[64];
			CK_ULONG size = sizeof signature;
			if (C_SignInit(session, &(CK_MECHANISM){CKM_ECDSA, NULL, 0}, key)) return 1;
			if (C_Sign(session, digest, sizeof digest, signature, &size)) return 1;
		}
		puts("done");
		fflush(stdout);
	}
	return 0;
}
