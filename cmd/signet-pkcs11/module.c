// A PKCS #11 2.40 module that forwards to "signet agent". It stores only the state of its sessions.
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent.h"

#define MAX_SESSIONS 1024
#define MAX_FOUND 32 // A search finds at most a key pair and its certificate chain.

struct buffer {
	CK_BYTE *data;
	CK_ULONG size;
};

struct session {
	CK_SESSION_HANDLE handle; // It is 0 once the session is closed.
	bool busy;                // A thread is using the fields below, without the lock.
	CK_SLOT_ID slot;
	CK_FLAGS flags;

	bool finding;
	CK_OBJECT_HANDLE found[MAX_FOUND];
	CK_ULONG found_count, found_next;

	bool signing;
	struct request accepted; // The last key and mechanism that the agent accepted.
	CK_ULONG signature_size;
	struct buffer message; // The parts that C_SignUpdate has collected.
};

// The lock guards these variables. It is never held during a request to the agent.
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct session sessions[MAX_SESSIONS];
static CK_ULONG sessions_opened;
static _Atomic pid_t initialized_by;

static void lock(void) { pthread_mutex_lock(&mutex); }
static void unlock(void) { pthread_mutex_unlock(&mutex); }

// A child process must not inherit a lock that another thread holds.
__attribute__((constructor)) static void prepare_for_forks(void) { pthread_atfork(lock, unlock, unlock); }

static CK_RV append(struct buffer *b, const void *data, CK_ULONG size) {
	if (size == 0) return CKR_OK;
	if (!data) return CKR_ARGUMENTS_BAD;
	if (size > MAX_DATA - b->size) return CKR_DATA_LEN_RANGE;
	CK_BYTE *grown = realloc(b->data, b->size + size);
	if (!grown) return CKR_HOST_MEMORY;
	memcpy(grown + b->size, data, size);
	b->data = grown;
	b->size += size;
	return CKR_OK;
}

static void end_signing(struct session *s) {
	CK_BYTE *data = s->message.data;
	s->message = (struct buffer){0};
	s->signing = false;
	free(data);
}

// close_session needs the lock. If the session is in use, release frees its memory.
static void close_session(struct session *s) {
	if (!s->handle) return;
	s->handle = 0;
	if (!s->busy) end_signing(s);
}

// acquire gives the calling thread the exclusive use of a session, until it calls release.
static CK_RV acquire(CK_SESSION_HANDLE handle, struct session **out) {
	struct session *s = *out = &sessions[handle % MAX_SESSIONS];
	if (!initialized_by) return CKR_CRYPTOKI_NOT_INITIALIZED;
	lock();
	CK_RV rv = CKR_OK;
	if (!handle || s->handle != handle) rv = CKR_SESSION_HANDLE_INVALID;
	else if (s->busy) rv = CKR_OPERATION_ACTIVE;
	else s->busy = true;
	unlock();
	return rv;
}

static CK_RV release(struct session *s, CK_RV rv) {
	lock();
	s->busy = false;
	if (!s->handle) end_signing(s);
	unlock();
	return rv;
}

// fetch requests a value of a known size.
static CK_RV fetch(struct request request, void *out, CK_ULONG size) {
	if (!initialized_by) return CKR_CRYPTOKI_NOT_INITIALIZED;
	if (!out) return CKR_ARGUMENTS_BAD;
	CK_ULONG received = size;
	CK_RV rv = agent_call(request, NULL, 0, out, &received);
	return received == size ? rv : CKR_DEVICE_ERROR;
}

// fetch_list requests a list of numbers. *count is the capacity of out, and becomes the length of the list.
static CK_RV fetch_list(struct request request, struct buffer data, CK_ULONG *out, CK_ULONG *count) {
	if (!initialized_by) return CKR_CRYPTOKI_NOT_INITIALIZED;
	if (!count) return CKR_ARGUMENTS_BAD;
	CK_ULONG size = out ? *count * sizeof *out : 0;
	CK_RV rv = agent_call(request, data.data, data.size, out, &size);
	*count = size / sizeof *out;
	return size % sizeof *out ? CKR_DEVICE_ERROR : rv;
}

// PKCS #11 pads text with spaces, and doesn't terminate it.
#define SET_TEXT(field, text) memcpy(memset(field, ' ', sizeof(field)), text, sizeof(text) - 1)

// A caller must supply either all four mutex functions or none (PKCS #11, section 5.4).
static bool lacks_some_mutex_functions(const CK_C_INITIALIZE_ARGS *args) {
	bool any = args->CreateMutex || args->DestroyMutex || args->LockMutex || args->UnlockMutex;
	bool all = args->CreateMutex && args->DestroyMutex && args->LockMutex && args->UnlockMutex;
	return any && !all;
}

CK_RV C_Initialize(void *arguments) {
	const CK_C_INITIALIZE_ARGS *args = arguments;
	if (args && (args->pReserved || lacks_some_mutex_functions(args))) return CKR_ARGUMENTS_BAD;
	if (args && args->CreateMutex && !(args->flags & CKF_OS_LOCKING_OK)) return CKR_CANT_LOCK;
	lock();
	CK_RV rv = initialized_by == getpid() ? CKR_CRYPTOKI_ALREADY_INITIALIZED : agent_locate();
	if (rv == CKR_OK) {
		for (int i = 0; i < MAX_SESSIONS; i++) close_session(&sessions[i]); // These are a parent process's.
		initialized_by = getpid();
	}
	unlock();
	return rv;
}

CK_RV C_Finalize(void *unused) {
	if (unused) return CKR_ARGUMENTS_BAD;
	if (!initialized_by) return CKR_CRYPTOKI_NOT_INITIALIZED;
	lock();
	for (int i = 0; i < MAX_SESSIONS; i++) close_session(&sessions[i]);
	initialized_by = 0;
	unlock();
	return CKR_OK;
}

CK_RV C_GetInfo(CK_INFO *info) {
	if (!initialized_by) return CKR_CRYPTOKI_NOT_INITIALIZED;
	if (!info) return CKR_ARGUMENTS_BAD;
	*info = (CK_INFO){.cryptokiVersion = {2, 40}, .libraryVersion = {1, 0}};
	SET_TEXT(info->manufacturerID, "Signet");
	SET_TEXT(info->libraryDescription, "Signet agent");
	return CKR_OK;
}

CK_RV C_GetSlotList(CK_BBOOL with_token, CK_SLOT_ID *slots, CK_ULONG *count) {
	(void)with_token; // Every slot has a token.
	CK_RV rv = fetch_list((struct request){.operation = OP_SLOTS}, (struct buffer){0}, slots, count);
	if (rv != CKR_DEVICE_ERROR) return rv;

	// Without an agent, there are no slots. After an error, p11-kit's proxy would disable all other modules too.
	*count = 0;
	return CKR_OK;
}

CK_RV C_GetTokenInfo(CK_SLOT_ID slot, CK_TOKEN_INFO *info) {
	if (!info) return CKR_ARGUMENTS_BAD;
	const CK_ULONG unknown = CK_UNAVAILABLE_INFORMATION;
	*info = (CK_TOKEN_INFO){
		.flags = CKF_TOKEN_INITIALIZED | CKF_USER_PIN_INITIALIZED | CKF_WRITE_PROTECTED, .ulMaxPinLen = 255,
		.ulMaxSessionCount = MAX_SESSIONS, .ulSessionCount = unknown,
		.ulMaxRwSessionCount = MAX_SESSIONS, .ulRwSessionCount = unknown,
		.ulTotalPublicMemory = unknown, .ulFreePublicMemory = unknown,
		.ulTotalPrivateMemory = unknown, .ulFreePrivateMemory = unknown,
	};
	SET_TEXT(info->manufacturerID, "Signet");
	SET_TEXT(info->model, "agent");
	SET_TEXT(info->serialNumber, "0");
	memset(info->utcTime, ' ', sizeof info->utcTime);
	return fetch((struct request){.operation = OP_TOKEN, .slot = slot}, info->label, sizeof info->label);
}

static CK_RV check_slot(CK_SLOT_ID slot) { return C_GetTokenInfo(slot, &(CK_TOKEN_INFO){0}); }

CK_RV C_GetSlotInfo(CK_SLOT_ID slot, CK_SLOT_INFO *info) {
	if (!info) return CKR_ARGUMENTS_BAD;
	*info = (CK_SLOT_INFO){.flags = CKF_TOKEN_PRESENT};
	SET_TEXT(info->slotDescription, "Signet key");
	SET_TEXT(info->manufacturerID, "Signet");
	return check_slot(slot);
}

CK_RV C_GetMechanismList(CK_SLOT_ID slot, CK_MECHANISM_TYPE *types, CK_ULONG *count) {
	return fetch_list((struct request){.operation = OP_MECHANISMS, .slot = slot}, (struct buffer){0}, types, count);
}

CK_RV C_GetMechanismInfo(CK_SLOT_ID slot, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO *info) {
	return fetch((struct request){.operation = OP_MECHANISM, .slot = slot, .type = type}, info, sizeof *info);
}

// C_OpenSession also opens read-write sessions, because OpenSSH asks for one.
CK_RV C_OpenSession(CK_SLOT_ID slot, CK_FLAGS flags, void *application, CK_NOTIFY notify, CK_SESSION_HANDLE *handle) {
	(void)application, (void)notify;
	if (!handle) return CKR_ARGUMENTS_BAD;
	if (!(flags & CKF_SERIAL_SESSION)) return CKR_SESSION_PARALLEL_NOT_SUPPORTED;
	// A session opens even while the agent is down, because libp11 waits forever if its first session fails.
	CK_RV rv = check_slot(slot);
	if (rv != CKR_OK && rv != CKR_DEVICE_ERROR) return rv;
	rv = CKR_SESSION_COUNT;
	lock();
	for (CK_ULONG i = 0; i < MAX_SESSIONS && rv != CKR_OK; i++) {
		if (sessions[i].handle || sessions[i].busy) continue;
		*handle = ++sessions_opened * MAX_SESSIONS + i; // No handle is used twice.
		sessions[i] = (struct session){.handle = *handle, .slot = slot, .flags = flags};
		rv = CKR_OK;
	}
	unlock();
	return rv;
}

CK_RV C_CloseSession(CK_SESSION_HANDLE handle) {
	struct session *s;
	CK_RV rv = acquire(handle, &s);
	if (rv != CKR_OK) return rv;
	lock();
	close_session(s);
	unlock();
	return release(s, CKR_OK);
}

CK_RV C_CloseAllSessions(CK_SLOT_ID slot) {
	if (!initialized_by) return CKR_CRYPTOKI_NOT_INITIALIZED;
	lock();
	for (int i = 0; i < MAX_SESSIONS; i++) {
		if (sessions[i].slot == slot) close_session(&sessions[i]);
	}
	unlock();
	return check_slot(slot) == CKR_SLOT_ID_INVALID ? CKR_SLOT_ID_INVALID : CKR_OK; // It succeeds without an agent.
}

CK_RV C_GetSessionInfo(CK_SESSION_HANDLE handle, CK_SESSION_INFO *info) {
	struct session *s;
	CK_RV rv = info ? acquire(handle, &s) : CKR_ARGUMENTS_BAD;
	if (rv != CKR_OK) return rv;
	CK_STATE state = (s->flags & CKF_RW_SESSION) ? CKS_RW_USER_FUNCTIONS : CKS_RO_USER_FUNCTIONS;
	*info = (CK_SESSION_INFO){.slotID = s->slot, .state = state, .flags = s->flags};
	return release(s, CKR_OK);
}

// The socket's permissions control access, so any PIN is accepted from tools that insist on one.
CK_RV C_Login(CK_SESSION_HANDLE handle, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG pin_size) {
	(void)pin, (void)pin_size;
	CK_RV rv = C_GetSessionInfo(handle, &(CK_SESSION_INFO){0});
	if (rv != CKR_OK) return rv;

	bool known = user == CKU_SO || user == CKU_USER || user == CKU_CONTEXT_SPECIFIC;
	return known ? CKR_OK : CKR_USER_TYPE_INVALID;
}

CK_RV C_Logout(CK_SESSION_HANDLE handle) { return C_GetSessionInfo(handle, &(CK_SESSION_INFO){0}); }

CK_RV C_GetAttributeValue(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE object, CK_ATTRIBUTE *wanted, CK_ULONG count) {
	struct session *s;
	CK_RV rv = wanted || !count ? acquire(handle, &s) : CKR_ARGUMENTS_BAD;
	if (rv != CKR_OK) return rv;
	for (CK_ULONG i = 0; i < count; i++) {
		struct request request = {.operation = OP_ATTRIBUTE, .slot = s->slot, .object = object, .type = wanted[i].type};
		CK_RV result = agent_call(request, NULL, 0, wanted[i].pValue, &wanted[i].ulValueLen);
		if (result == CKR_OK) continue;
		wanted[i].ulValueLen = CK_UNAVAILABLE_INFORMATION;
		rv = result;
		// After these three errors, the caller still expects the other attributes (PKCS #11, section 5.7).
		if (rv != CKR_ATTRIBUTE_SENSITIVE && rv != CKR_ATTRIBUTE_TYPE_INVALID && rv != CKR_BUFFER_TOO_SMALL) break;
	}
	return release(s, rv);
}

CK_RV C_FindObjectsInit(CK_SESSION_HANDLE handle, CK_ATTRIBUTE *wanted, CK_ULONG count) {
	struct session *s;
	CK_RV rv = wanted || !count ? acquire(handle, &s) : CKR_ARGUMENTS_BAD;
	if (rv != CKR_OK) return rv;
	if (s->finding) return release(s, CKR_OPERATION_ACTIVE);
	struct buffer encoded = {0};
	for (CK_ULONG i = 0; i < count && rv == CKR_OK; i++) {
		const CK_ULONG header[] = {wanted[i].type, wanted[i].ulValueLen};
		rv = append(&encoded, header, sizeof header);
		if (rv == CKR_OK) rv = append(&encoded, wanted[i].pValue, wanted[i].ulValueLen);
	}
	s->found_count = MAX_FOUND;
	s->found_next = 0;
	struct request request = {.operation = OP_FIND, .slot = s->slot};
	if (rv == CKR_OK) rv = fetch_list(request, encoded, s->found, &s->found_count);
	free(encoded.data);
	s->finding = rv == CKR_OK;
	return release(s, rv == CKR_DATA_LEN_RANGE ? CKR_ATTRIBUTE_VALUE_INVALID : rv);
}

CK_RV C_FindObjects(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE *objects, CK_ULONG capacity, CK_ULONG *count) {
	struct session *s;
	CK_RV rv = objects && count ? acquire(handle, &s) : CKR_ARGUMENTS_BAD;
	if (rv != CKR_OK) return rv;
	if (!s->finding) return release(s, CKR_OPERATION_NOT_INITIALIZED);
	*count = 0;
	while (*count < capacity && s->found_next < s->found_count) objects[(*count)++] = s->found[s->found_next++];
	return release(s, CKR_OK);
}

CK_RV C_FindObjectsFinal(CK_SESSION_HANDLE handle) {
	struct session *s;
	CK_RV rv = acquire(handle, &s);
	if (rv != CKR_OK) return rv;
	if (!s->finding) rv = CKR_OPERATION_NOT_INITIALIZED;
	s->finding = false;
	return release(s, rv);
}

CK_RV C_SignInit(CK_SESSION_HANDLE handle, CK_MECHANISM *how, CK_OBJECT_HANDLE key) {
	struct session *s;
	CK_RV rv = how ? acquire(handle, &s) : CKR_ARGUMENTS_BAD;
	if (rv != CKR_OK) return rv;
	if (s->signing) return release(s, CKR_OPERATION_ACTIVE);
	struct request request = {.operation = OP_SIGN_INIT, .slot = s->slot, .object = key, .type = how->mechanism};
	bool has_pss = how->mechanism == CKM_RSA_PKCS_PSS && how->pParameter && how->ulParameterLen == sizeof request.pss;
	if (has_pss) memcpy(&request.pss, how->pParameter, sizeof request.pss);
	// A handle always means the same key, so there is no need to ask the same question again.
	if (memcmp(&request, &s->accepted, sizeof request) != 0) {
		rv = fetch(request, &s->signature_size, sizeof s->signature_size);
		s->accepted = rv == CKR_OK ? request : (struct request){0};
	}
	// Other parameters, such as those for Ed25519ph, ask for a signature that the agent wouldn't make.
	if (rv == CKR_OK && !has_pss && how->ulParameterLen) rv = CKR_MECHANISM_PARAM_INVALID;
	s->signing = rv == CKR_OK;
	return release(s, rv);
}

static CK_RV sign(struct session *s, struct buffer message, CK_BYTE *signature, CK_ULONG *size) {
	if (!s->signing) return CKR_OPERATION_NOT_INITIALIZED;
	// Asking for the size doesn't use the key, and the operation stays active (PKCS #11, section 5.2).
	if (size && (!signature || *size < s->signature_size)) {
		*size = s->signature_size;
		return signature ? CKR_BUFFER_TOO_SMALL : CKR_OK;
	}
	struct request request = s->accepted;
	request.operation = OP_SIGN;
	CK_RV rv = CKR_ARGUMENTS_BAD;
	if (size && (message.data || !message.size)) rv = agent_call(request, message.data, message.size, signature, size);
	end_signing(s);
	return rv;
}

CK_RV C_Sign(CK_SESSION_HANDLE handle, CK_BYTE *data, CK_ULONG data_size, CK_BYTE *signature, CK_ULONG *size) {
	struct session *s;
	CK_RV rv = acquire(handle, &s);
	if (rv != CKR_OK) return rv;
	if (s->message.size) return release(s, CKR_OPERATION_ACTIVE); // The signature wouldn't cover the earlier parts.
	return release(s, sign(s, (struct buffer){data, data_size}, signature, size));
}

CK_RV C_SignUpdate(CK_SESSION_HANDLE handle, CK_BYTE *part, CK_ULONG size) {
	struct session *s;
	CK_RV rv = acquire(handle, &s);
	if (rv != CKR_OK) return rv;
	rv = s->signing ? append(&s->message, part, size) : CKR_OPERATION_NOT_INITIALIZED;
	if (rv != CKR_OK) end_signing(s);
	return release(s, rv);
}

CK_RV C_SignFinal(CK_SESSION_HANDLE handle, CK_BYTE *signature, CK_ULONG *size) {
	struct session *s;
	CK_RV rv = acquire(handle, &s);
	return rv == CKR_OK ? release(s, sign(s, s->message, signature, size)) : rv;
}

// These two functions are obsolete, and have a fixed result (PKCS #11, section 5.15).
CK_RV C_GetFunctionStatus(CK_SESSION_HANDLE handle) {
	(void)handle;
	return initialized_by ? CKR_FUNCTION_NOT_PARALLEL : CKR_CRYPTOKI_NOT_INITIALIZED;
}

CK_RV C_CancelFunction(CK_SESSION_HANDLE handle) { return C_GetFunctionStatus(handle); }
