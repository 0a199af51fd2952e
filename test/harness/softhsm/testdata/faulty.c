// A PKCS #11 module that forwards to SoftHSM, and misbehaves in the ways that real tokens do. A fault is active while
// a file with its name exists in FAULT_DIR. Events are appended to files there too, one process ID per line.
#include <dlfcn.h>
#include <p11-kit/pkcs11.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { PIN_ATTEMPTS = 3 };

static CK_FUNCTION_LIST list, *real;
static _Atomic CK_RV stuck; // an error that lasts until the process exits
static _Atomic int sessions;

static FILE *open_file(const char *name, const char *mode) {
	char path[4096];
	snprintf(path, sizeof path, "%s/%s", getenv("FAULT_DIR"), name);
	return fopen(path, mode);
}

static int lines(const char *name) {
	FILE *file = open_file(name, "r");
	if (!file) return 0;

	int count = 0;
	for (int c; (c = fgetc(file)) != EOF;) count += c == '\n';
	fclose(file);
	return count;
}

static int active(const char *fault) { return lines(fault) > 0; }

static void record(const char *event) {
	FILE *file = open_file(event, "a");
	if (!file) abort();
	fprintf(file, "%d\n", (int)getpid());
	fclose(file);
}

static void hang(void) {
	record("hangs");
	for (;;) pause();
}

static CK_RV initialize(CK_VOID_PTR arguments) {
	record("starts");
	if (active("hang-at-start")) hang();
	return real->C_Initialize(arguments);
}

// SoftHSM never locks a PIN, so this module keeps the counter.
static CK_RV token_info(CK_SLOT_ID slot, CK_TOKEN_INFO_PTR info) {
	CK_RV rv = real->C_GetTokenInfo(slot, info);
	int left = PIN_ATTEMPTS - lines("wrong-pins");
	if (left == 1) info->flags |= CKF_USER_PIN_FINAL_TRY;
	if (left <= 0) info->flags |= CKF_USER_PIN_LOCKED;
	return rv;
}

static CK_RV login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_UTF8CHAR_PTR pin, CK_ULONG length) {
	CK_RV rv = real->C_Login(session, user, pin, length);
	if (rv != CKR_PIN_INCORRECT) return rv;

	record("wrong-pins");
	return active("vague-login-error") ? CKR_GENERAL_ERROR : rv;
}

static CK_RV open_session(CK_SLOT_ID slot, CK_FLAGS flags, CK_VOID_PTR data, CK_NOTIFY notify, CK_SESSION_HANDLE *out) {
	int writable = (flags & CKF_RW_SESSION) != 0;
	if (writable && active("no-writable-sessions")) return CKR_TOKEN_WRITE_PROTECTED;
	if (!writable && active("no-read-only-sessions")) return CKR_FUNCTION_FAILED;
	if (active("one-session") && sessions++ > 0) return CKR_SESSION_COUNT;
	return real->C_OpenSession(slot, flags, data, notify, out);
}

static CK_RV find_init(CK_SESSION_HANDLE session, CK_ATTRIBUTE_PTR attributes, CK_ULONG count) {
	return stuck ? stuck : real->C_FindObjectsInit(session, attributes, count);
}

static CK_RV sign_init(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key) {
	if (active("print")) dprintf(1, "a line from the library\n");
	if (active("slow")) usleep(50 * 1000);
	if (active("crash")) abort();
	if (active("hang")) hang();
	if (active("fail")) return CKR_FUNCTION_FAILED;
	if (active("log-out")) real->C_Logout(session);
	if (active("invalid-session")) stuck = CKR_SESSION_HANDLE_INVALID;
	if (active("lost-connection")) stuck = CKR_FUNCTION_FAILED;
	return stuck ? stuck : real->C_SignInit(session, mechanism, key);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE_PTR input, CK_ULONG length, CK_BYTE_PTR out, CK_ULONG_PTR size) {
	CK_RV rv = real->C_Sign(session, input, length, out, size);
	if (rv == CKR_OK && out && active("corrupt")) out[*size - 1] ^= 1;
	return rv;
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST_PTR_PTR out) {
	void *library = dlopen(getenv("REAL_MODULE"), RTLD_NOW);
	if (!library) return CKR_GENERAL_ERROR;
	((CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList"))(&real);

	list = *real;
	list.C_Initialize = initialize;
	list.C_GetTokenInfo = token_info;
	list.C_Login = login;
	list.C_OpenSession = open_session;
	list.C_FindObjectsInit = find_init;
	list.C_SignInit = sign_init;
	list.C_Sign = sign;
	*out = &list;
	return CKR_OK;
}
