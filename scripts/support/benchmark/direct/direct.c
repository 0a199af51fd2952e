// The baseline for keys in a device: a program that calls a PKCS #11 module directly.
//
// usage: direct MODULE PIN MILLISECONDS
//
// For the given time, 16 threads make RSA-PSS signatures with the only private key of the module's first token. The
// program then prints the number of signatures per second.
#include <dlfcn.h>
#include <p11-kit/pkcs11.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { CALLERS = 16 };

static CK_FUNCTION_LIST *module;
static CK_OBJECT_HANDLE key;
static double deadline;
static atomic_long signatures;

static void check(CK_RV result, const char *step) {
	if (result != CKR_OK) {
		fprintf(stderr, "%s failed with 0x%lx\n", step, result);
		exit(1);
	}
}

static double now(void) {
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static void *sign_until_deadline(void *argument) {
	CK_SESSION_HANDLE session = *(CK_SESSION_HANDLE *)argument;
	CK_BYTE digest[32] = {0};
	CK_RSA_PKCS_PSS_PARAMS pss = {CKM_SHA256, CKG_MGF1_SHA256, sizeof digest};
	CK_MECHANISM mechanism = {CKM_RSA_PKCS_PSS, &pss, sizeof pss};

	do {
		CK_BYTE signature[512];
		CK_ULONG length = sizeof signature;
		check(module->C_SignInit(session, &mechanism, key), "C_SignInit");
		check(module->C_Sign(session, digest, sizeof digest, signature, &length), "C_Sign");
		signatures++;
	} while (now() < deadline);
	return NULL;
}

static void find_key(CK_SESSION_HANDLE session) {
	CK_OBJECT_CLASS private_key = CKO_PRIVATE_KEY;
	CK_ATTRIBUTE filter = {CKA_CLASS, &private_key, sizeof private_key};
	CK_ULONG found;
	check(module->C_FindObjectsInit(session, &filter, 1), "C_FindObjectsInit");
	check(module->C_FindObjects(session, &key, 1, &found), "C_FindObjects");
	check(module->C_FindObjectsFinal(session), "C_FindObjectsFinal");
}

int main(int argc, char **argv) {
	if (argc != 4) {
		fprintf(stderr, "usage: direct MODULE PIN MILLISECONDS\n");
		return 2;
	}

	void *library = dlopen(argv[1], RTLD_NOW);
	CK_C_GetFunctionList get_functions = library ? dlsym(library, "C_GetFunctionList") : NULL;
	if (!get_functions) {
		fprintf(stderr, "%s\n", dlerror());
		exit(1);
	}
	check(get_functions(&module), "C_GetFunctionList");
	CK_C_INITIALIZE_ARGS options = {.flags = CKF_OS_LOCKING_OK};
	check(module->C_Initialize(&options), "C_Initialize");

	CK_SLOT_ID slots[8];
	CK_ULONG slot_count = 8;
	check(module->C_GetSlotList(CK_TRUE, slots, &slot_count), "C_GetSlotList");
	CK_SESSION_HANDLE sessions[CALLERS];
	for (int i = 0; i < CALLERS; i++) {
		check(module->C_OpenSession(slots[0], CKF_SERIAL_SESSION, NULL, NULL, &sessions[i]), "C_OpenSession");
	}
	check(module->C_Login(sessions[0], CKU_USER, (CK_BYTE *)argv[2], strlen(argv[2])), "C_Login");
	find_key(sessions[0]);

	double start = now();
	deadline = start + atof(argv[3]) / 1000;
	pthread_t threads[CALLERS];
	for (int i = 0; i < CALLERS; i++) {
		check(pthread_create(&threads[i], NULL, sign_until_deadline, &sessions[i]), "pthread_create");
	}
	for (int i = 0; i < CALLERS; i++) {
		pthread_join(threads[i], NULL);
	}
	printf("%f\n", signatures / (now() - start));

	check(module->C_Finalize(NULL), "C_Finalize");
	return dlclose(library);
}
