// Checks the module's rules through a real agent, whose slots have a P-256, an RSA-2048, and an Ed25519 key.
// It prints the number of signatures that it received, which must equal the number in the audit log.
#define _GNU_SOURCE
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../agent.h"

enum { EC, RSA, ED };
static CK_BYTE input[MAX_DATA + 1];
static atomic_int signatures;

#define WANT(want, call) expect(want, call, __LINE__)
#define OK(call) WANT(CKR_OK, call)
static void expect(CK_RV want, CK_RV got, int line) {
	if (got == want) return;
	fprintf(stderr, "check.c:%d: got %#lx, want %#lx\n", line, got, want);
	_exit(1);
}

struct key {
	CK_SESSION_HANDLE session;
	CK_OBJECT_HANDLE handle;
};

static struct key find(CK_SLOT_ID slot, CK_OBJECT_CLASS kind) {
	struct key k;
	CK_ULONG n;
	CK_ATTRIBUTE wanted = {CKA_CLASS, &kind, sizeof kind};
	OK(C_OpenSession(slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &k.session));
	WANT(CKR_OPERATION_NOT_INITIALIZED, C_FindObjects(k.session, &k.handle, 1, &n));
	OK(C_FindObjectsInit(k.session, &wanted, 1));
	WANT(CKR_OPERATION_ACTIVE, C_FindObjectsInit(k.session, &wanted, 1));
	OK(C_FindObjects(k.session, &k.handle, 1, &n));
	WANT(1, n);
	OK(C_FindObjects(k.session, &k.handle, 1, &n));
	WANT(0, n);
	OK(C_FindObjectsFinal(k.session));
	WANT(CKR_OPERATION_NOT_INITIALIZED, C_FindObjectsFinal(k.session));
	return k;
}

static CK_RV sign(struct key k, CK_MECHANISM_TYPE type, CK_RSA_PKCS_PSS_PARAMS *pss, CK_ULONG input_size) {
	CK_BYTE signature[256];
	CK_ULONG size = sizeof signature;
	CK_MECHANISM how = {type, pss, pss ? sizeof *pss : 0};
	CK_RV rv = C_SignInit(k.session, &how, k.handle);
	if (rv == CKR_OK) rv = C_Sign(k.session, input, input_size, signature, &size);
	signatures += rv == CKR_OK;
	return rv;
}

static CK_RV sign_pss(struct key k, CK_ULONG hash, CK_ULONG mask, CK_ULONG salt, CK_ULONG input_size) {
	return sign(k, CKM_RSA_PKCS_PSS, &(CK_RSA_PKCS_PSS_PARAMS){hash, mask, salt}, input_size);
}

static void check_bad_input(void) {
	struct key ec = find(EC, CKO_PRIVATE_KEY), rsa = find(RSA, CKO_PRIVATE_KEY), ed = find(ED, CKO_PRIVATE_KEY);
	WANT(CKR_DATA_LEN_RANGE, sign(ec, CKM_ECDSA, NULL, 20));
	WANT(CKR_DATA_LEN_RANGE, sign(ec, CKM_ECDSA, NULL, 0));
	WANT(CKR_MECHANISM_INVALID, sign(ec, CKM_RSA_PKCS, NULL, 32));
	WANT(CKR_MECHANISM_INVALID, sign(rsa, CKM_SHA256_RSA_PKCS, NULL, 32));
	WANT(CKR_KEY_HANDLE_INVALID, sign(find(EC, CKO_PUBLIC_KEY), CKM_ECDSA, NULL, 32));
	WANT(CKR_KEY_HANDLE_INVALID, sign((struct key){ec.session, ed.handle}, CKM_EDDSA, NULL, 32));
	WANT(CKR_DATA_INVALID, sign(rsa, CKM_RSA_PKCS, NULL, 32));
	WANT(CKR_MECHANISM_PARAM_INVALID, sign(rsa, CKM_RSA_PKCS_PSS, NULL, 32));
	WANT(CKR_MECHANISM_PARAM_INVALID, sign_pss(rsa, CKM_SHA256, CKG_MGF1_SHA256, 0, 32));
	WANT(CKR_MECHANISM_PARAM_INVALID, sign_pss(rsa, CKM_SHA256, CKG_MGF1_SHA256, 223, 32));
	WANT(CKR_MECHANISM_PARAM_INVALID, sign_pss(rsa, CKM_SHA256, CKG_MGF1_SHA384, 32, 32));
	WANT(CKR_MECHANISM_PARAM_INVALID, sign_pss(rsa, CKM_SHA_1, CKG_MGF1_SHA1, 20, 20));
	WANT(CKR_DATA_LEN_RANGE, sign_pss(rsa, CKM_SHA256, CKG_MGF1_SHA256, 32, 48));
	OK(sign_pss(rsa, CKM_SHA256, CKG_MGF1_SHA256, 222, 32));
	OK(sign(ed, CKM_EDDSA, NULL, 0));
	OK(sign(ed, CKM_EDDSA, NULL, MAX_DATA));
	WANT(CKR_DATA_LEN_RANGE, sign(ed, CKM_EDDSA, NULL, MAX_DATA + 1));
	WANT(CKR_MECHANISM_PARAM_INVALID, sign(ed, CKM_EDDSA, &(CK_RSA_PKCS_PSS_PARAMS){0}, 64));
}

static void check_sizes_and_parts(void) {
	struct key k = find(ED, CKO_PRIVATE_KEY);
	CK_MECHANISM eddsa = {CKM_EDDSA, NULL, 0};
	CK_BYTE message[] = "hello", whole[64], parts[64];
	CK_ULONG size = 0;
	WANT(CKR_OPERATION_NOT_INITIALIZED, C_Sign(k.session, message, 5, whole, &size));
	OK(C_SignInit(k.session, &eddsa, k.handle));
	WANT(CKR_OPERATION_ACTIVE, C_SignInit(k.session, &eddsa, k.handle));
	OK(C_Sign(k.session, message, 5, NULL, &size));
	WANT(64, size--);
	WANT(CKR_BUFFER_TOO_SMALL, C_Sign(k.session, message, 5, whole, &size));
	OK(C_Sign(k.session, message, 5, whole, &size));

	OK(C_SignInit(k.session, &eddsa, k.handle));
	OK(C_SignUpdate(k.session, message, 2));
	WANT(CKR_OPERATION_ACTIVE, C_Sign(k.session, message + 2, 3, parts, &size));
	OK(C_SignUpdate(k.session, message + 2, 3));
	OK(C_SignFinal(k.session, parts, &size));
	assert(memcmp(whole, parts, 64) == 0);
	signatures += 2;

	OK(C_SignInit(k.session, &eddsa, k.handle));
	OK(C_SignUpdate(k.session, input, MAX_DATA));
	WANT(CKR_DATA_LEN_RANGE, C_SignUpdate(k.session, input, 1));
	WANT(CKR_OPERATION_NOT_INITIALIZED, C_SignFinal(k.session, parts, &size));
	OK(C_SignInit(k.session, &eddsa, k.handle));
	WANT(CKR_ARGUMENTS_BAD, C_Sign(k.session, NULL, 5, whole, &size));
}

static void check_attributes(void) {
	struct key k = find(RSA, CKO_PRIVATE_KEY);
	CK_BYTE small[255];
	CK_ATTRIBUTE a[] = {{CKA_PRIME_1, NULL, 0}, {CKA_MODULUS, NULL, 0}, {CKA_MODULUS, small, 255}, {CKA_URL, NULL, 0}};
	WANT(CKR_ATTRIBUTE_SENSITIVE, C_GetAttributeValue(k.session, k.handle, a, 2));
	WANT(CK_UNAVAILABLE_INFORMATION, a[0].ulValueLen);
	WANT(256, a[1].ulValueLen);
	WANT(CKR_BUFFER_TOO_SMALL, C_GetAttributeValue(k.session, k.handle, a + 2, 1));
	WANT(CKR_ATTRIBUTE_TYPE_INVALID, C_GetAttributeValue(k.session, k.handle, a + 3, 1));
	WANT(CKR_OBJECT_HANDLE_INVALID, C_GetAttributeValue(k.session, 0, a, 1));
	CK_ATTRIBUTE standard[] = {{CKA_START_DATE, NULL, 0}, {CKA_KEY_GEN_MECHANISM, NULL, 0}, {CKA_COPYABLE, NULL, 0}};
	OK(C_GetAttributeValue(k.session, k.handle, standard, 3));
	CK_ATTRIBUTE allowed = {CKA_ALLOWED_MECHANISMS, NULL, 0};
	WANT(CKR_ATTRIBUTE_TYPE_INVALID, C_GetAttributeValue(k.session, k.handle, &allowed, 1));
	CK_ATTRIBUTE huge = {CKA_ID, input, sizeof input};
	WANT(CKR_ATTRIBUTE_VALUE_INVALID, C_FindObjectsInit(k.session, &huge, 1));
}

static void check_mechanisms(void) {
	CK_MECHANISM_INFO info;
	OK(C_GetMechanismInfo(EC, CKM_ECDSA, &info));
	WANT(CKF_SIGN | CKF_EC_F_P | CKF_EC_NAMEDCURVE | CKF_EC_UNCOMPRESS, info.flags);
	OK(C_GetMechanismInfo(RSA, CKM_SHA256, &info));
	WANT(0, info.flags);
	WANT(CKR_MECHANISM_INVALID, C_GetMechanismInfo(RSA, CKM_SHA_1, &info));
}

static void check_sessions(void) {
	CK_SESSION_HANDLE session, stale;
	CK_ULONG slots[2], n = 2;
	WANT(CKR_BUFFER_TOO_SMALL, C_GetSlotList(CK_TRUE, slots, &n));
	WANT(3, n);
	WANT(CKR_MECHANISM_INVALID, C_GetMechanismInfo(EC, CKM_EDDSA, &(CK_MECHANISM_INFO){0}));
	WANT(CKR_SLOT_ID_INVALID, C_OpenSession(3, CKF_SERIAL_SESSION, NULL, NULL, &session));
	WANT(CKR_SESSION_PARALLEL_NOT_SUPPORTED, C_OpenSession(EC, 0, NULL, NULL, &session));
	OK(C_OpenSession(EC, CKF_SERIAL_SESSION, NULL, NULL, &stale));
	OK(C_CloseSession(stale));
	for (int i = 0; i < 1024; i++) OK(C_OpenSession(EC, CKF_SERIAL_SESSION, NULL, NULL, &session));
	WANT(CKR_SESSION_COUNT, C_OpenSession(EC, CKF_SERIAL_SESSION, NULL, NULL, &session));
	WANT(CKR_SESSION_HANDLE_INVALID, C_Login(stale, CKU_USER, NULL, 0));
	OK(C_Login(session, CKU_USER, NULL, 0));
	WANT(CKR_USER_TYPE_INVALID, C_Login(session, 77, NULL, 0));
	WANT(CKR_FUNCTION_NOT_PARALLEL, C_GetFunctionStatus(session));
	WANT(CKR_FUNCTION_NOT_PARALLEL, C_CancelFunction(session));
	WANT(CKR_SLOT_ID_INVALID, C_CloseAllSessions(3));
	OK(C_CloseAllSessions(EC));
	WANT(CKR_SESSION_HANDLE_INVALID, C_Logout(session));
}

static void *sign_repeatedly(void *unused) {
	struct key k = find(EC, CKO_PRIVATE_KEY);
	for (int i = 0; i < 10; i++) OK(sign(k, CKM_ECDSA, NULL, 32));
	return unused;
}

static void check_forks_and_threads(void) {
	struct key k = find(EC, CKO_PRIVATE_KEY);
	if (fork() == 0) {
		clearenv();
		OK(C_Initialize(NULL));
		WANT(CKR_SESSION_HANDLE_INVALID, sign(k, CKM_ECDSA, NULL, 32));
		sign_repeatedly(NULL);
		_exit(0);
	}
	pthread_t threads[8];
	for (int i = 0; i < 8; i++) OK(pthread_create(&threads[i], NULL, sign_repeatedly, NULL));
	for (int i = 0; i < 8; i++) pthread_join(threads[i], NULL);
	int status = 1;
	wait(&status);
	OK(status);
	signatures += 10;
}

int main(void) {
	CK_FUNCTION_LIST *list;
	OK(C_GetFunctionList(&list));
	for (const CK_C_Initialize *f = &list->C_Initialize; (const void *)f < (void *)(list + 1); f++) assert(*f);
	WANT(CKR_FUNCTION_NOT_SUPPORTED, list->C_DecryptInit(1, NULL, 1));
	WANT(CKR_CRYPTOKI_NOT_INITIALIZED, C_CloseSession(1));
	WANT(CKR_ARGUMENTS_BAD, C_Initialize(&(CK_C_INITIALIZE_ARGS){.pReserved = input}));
	CK_C_INITIALIZE_ARGS locking = {.DestroyMutex = C_Finalize, .LockMutex = C_Finalize, .UnlockMutex = C_Finalize};
	WANT(CKR_ARGUMENTS_BAD, C_Initialize(&locking));
	locking.CreateMutex = (CK_CREATEMUTEX)C_Finalize;
	WANT(CKR_CANT_LOCK, C_Initialize(&locking));
	OK(C_Initialize(NULL));
	WANT(CKR_CRYPTOKI_ALREADY_INITIALIZED, C_Initialize(NULL));
	check_mechanisms();
	check_sessions();
	check_attributes();
	check_bad_input();
	check_sizes_and_parts();
	check_forks_and_threads();
	OK(C_Finalize(NULL));

	setenv("SIGNET_AGENT_SOCK", memset(input, 'a', 108), 1);
	WANT(CKR_GENERAL_ERROR, C_Initialize(NULL));
	setenv("SIGNET_AGENT_SOCK", "missing.sock", 1);
	OK(C_Initialize(NULL));
	struct key k = {0, 1};
	OK(C_OpenSession(EC, CKF_SERIAL_SESSION, NULL, NULL, &k.session));
	WANT(CKR_DEVICE_ERROR, sign(k, CKM_ECDSA, NULL, 32));
	OK(C_CloseAllSessions(EC));
	CK_ULONG slot, slots = 1;
	OK(C_GetSlotList(CK_TRUE, &slot, &slots));
	WANT(0, slots);
	printf("%d", signatures);
	return 0;
}
