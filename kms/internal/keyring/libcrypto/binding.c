//go:build libcrypto && cgo && linux

#define _GNU_SOURCE
#include <dlfcn.h>
#include <malloc.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "binding.h"

// The part of OpenSSL 3's ABI that is used here. It is stable for as long as the library is named
// libcrypto.so.3. Opaque types are void.

// param is OSSL_PARAM. An array of them ends with one that has no name.
typedef struct {
	const char *name;
	unsigned int type;
	void *data;
	size_t size, returned;
} param;

enum { PARAM_INTEGER = 1, PARAM_UNSIGNED = 2, PARAM_TEXT = 4 };
enum { INIT_NO_LOAD_CONFIG = 0x80, INIT_NO_ATEXIT = 0x80000, SELECT_KEYPAIR = 0x87, VERSION_STRING = 6 };

typedef int init_function(void *ctx, const param *params);
typedef int run_function(void *ctx, unsigned char *out, size_t *out_size, const unsigned char *in, size_t in_size);

// lib is written by signet_load, and only read afterwards.
static struct {
	void *context; // our own OSSL_LIB_CTX, which has only the built-in default provider

	unsigned long (*OpenSSL_version_num)(void);
	const char *(*OpenSSL_version)(int);
	int (*CRYPTO_set_mem_functions)(void *(*)(size_t, const char *, int), void *(*)(void *, size_t, const char *, int),
	                                void (*)(void *, const char *, int));
	int (*OPENSSL_init_crypto)(uint64_t, const void *);
	void *(*OSSL_LIB_CTX_new)(void);
	void *(*OSSL_PROVIDER_load)(void *, const char *);
	void (*ERR_clear_error)(void);
	void *(*EVP_PKEY_CTX_new_from_name)(void *, const char *, const char *);
	void *(*EVP_PKEY_CTX_new_from_pkey)(void *, void *, const char *);
	void (*EVP_PKEY_CTX_free)(void *);
	int (*EVP_PKEY_fromdata_init)(void *);
	int (*EVP_PKEY_fromdata)(void *, void **, int, param *);
	void (*EVP_PKEY_free)(void *);
	init_function *EVP_PKEY_sign_init_ex, *EVP_PKEY_decrypt_init_ex;
	run_function *EVP_PKEY_sign, *EVP_PKEY_decrypt;
} lib;

// libcrypto wipes keys when it frees them, but not every buffer: the padded plaintext of OAEP is one
// exception. It therefore gets an allocator that wipes everything.

static void *wiping_malloc(size_t size, const char *file, int line) { return malloc(size); }

static void wiping_free(void *p, const char *file, int line) {
	if (p != NULL) explicit_bzero(p, malloc_usable_size(p));
	free(p);
}

static void *wiping_realloc(void *p, size_t size, const char *file, int line) {
	size_t old = malloc_usable_size(p); // 0 for NULL
	if (size != 0 && size <= old) return p;
	void *moved = NULL;
	if (size != 0) {
		if ((moved = malloc(size)) == NULL) return NULL;
		if (p != NULL) memcpy(moved, p, old);
	}
	wiping_free(p, file, line);
	return moved;
}

// clean_thread ends every call. It empties this thread's error queue, and wipes the stack below its
// caller, where the arithmetic keeps intermediate values that depend on the key.
static __attribute__((noinline)) void clean_thread(void) {
	unsigned char stack[32 << 10];
	explicit_bzero(stack, sizeof stack);
	lib.ERR_clear_error();
}

static int refuse(char *text, size_t text_size, const char *reason) {
	snprintf(text, text_size, "%s", reason != NULL ? reason : "unknown error");
	return 0;
}

#define RESOLVE(name) ((lib.name = dlsym(handle, #name)) != NULL)

int signet_load(const char *file, unsigned long oldest, char *text, size_t text_size) {
	void *handle = dlopen(file, RTLD_NOW | RTLD_LOCAL);
	if (handle == NULL || !RESOLVE(OpenSSL_version_num) || !RESOLVE(OpenSSL_version)) return refuse(text, text_size, dlerror());
	if (lib.OpenSSL_version_num() < oldest) {
		snprintf(text, text_size, "OpenSSL %s is too old", lib.OpenSSL_version(VERSION_STRING));
		return 0;
	}
	if (!(RESOLVE(CRYPTO_set_mem_functions) && RESOLVE(OPENSSL_init_crypto) && RESOLVE(OSSL_LIB_CTX_new) &&
	      RESOLVE(OSSL_PROVIDER_load) && RESOLVE(ERR_clear_error) && RESOLVE(EVP_PKEY_CTX_new_from_name) &&
	      RESOLVE(EVP_PKEY_CTX_new_from_pkey) && RESOLVE(EVP_PKEY_CTX_free) && RESOLVE(EVP_PKEY_fromdata_init) &&
	      RESOLVE(EVP_PKEY_fromdata) && RESOLVE(EVP_PKEY_free) && RESOLVE(EVP_PKEY_sign_init_ex) && RESOLVE(EVP_PKEY_sign) &&
	      RESOLVE(EVP_PKEY_decrypt_init_ex) && RESOLVE(EVP_PKEY_decrypt)))
		return refuse(text, text_size, dlerror());
	if (!lib.CRYPTO_set_mem_functions(wiping_malloc, wiping_realloc, wiping_free))
		return refuse(text, text_size, "other code in this process already uses libcrypto, so its memory cannot be wiped");
	// Without NO_LOAD_CONFIG, openssl.cnf could install an engine, which a context of our own does not keep out.
	int ok = lib.OPENSSL_init_crypto(INIT_NO_LOAD_CONFIG | INIT_NO_ATEXIT, NULL) && (lib.context = lib.OSSL_LIB_CTX_new()) != NULL &&
	         lib.OSSL_PROVIDER_load(lib.context, "default") != NULL;
	clean_thread();
	if (!ok) return refuse(text, text_size, "libcrypto could not load its default provider");
	snprintf(text, text_size, "OpenSSL %s", lib.OpenSSL_version(VERSION_STRING));
	return 1;
}

// import_key returns an EVP_PKEY of the given type, or NULL.
static void *import_key(const char *type, param *params) {
	void *key = NULL, *ctx = lib.EVP_PKEY_CTX_new_from_name(lib.context, type, NULL);
	if (ctx == NULL || lib.EVP_PKEY_fromdata_init(ctx) <= 0 || lib.EVP_PKEY_fromdata(ctx, &key, SELECT_KEYPAIR, params) <= 0) {
		lib.EVP_PKEY_free(key);
		key = NULL;
	}
	lib.EVP_PKEY_CTX_free(ctx);
	clean_thread();
	return key;
}

void *signet_key_new(unsigned char *parts, size_t size) {
	static const char *const names[SIGNET_KEY_PARTS] = {
		"n", "e", "d", "rsa-factor1", "rsa-factor2", "rsa-exponent1", "rsa-exponent2", "rsa-coefficient1",
	};
	param params[SIGNET_KEY_PARTS + 1] = {0};
	for (int i = 0; i < SIGNET_KEY_PARTS; i++) params[i] = (param){names[i], PARAM_UNSIGNED, parts + i * size, size, SIZE_MAX};
	return import_key("RSA", params);
}

void signet_key_free(void *key) { lib.EVP_PKEY_free(key); }

static param text_param(const char *name, const char *value) { return (param){name, PARAM_TEXT, (void *)value, strlen(value), SIZE_MAX}; }

// operate runs one private operation in a context of its own, so that threads share only the key.
static long operate(void *key, init_function *init, run_function *run, const param *params, const unsigned char *in, size_t in_size,
                    unsigned char *out, size_t out_size) {
	void *ctx = lib.EVP_PKEY_CTX_new_from_pkey(lib.context, key, NULL);
	int ok = ctx != NULL && init(ctx, params) > 0 && run(ctx, out, &out_size, in, in_size) > 0;
	lib.EVP_PKEY_CTX_free(ctx);
	clean_thread();
	return ok ? (long)out_size : -1;
}

long signet_sign(void *key, const char *hash, int salt, const unsigned char *in, size_t in_size, unsigned char *out, size_t out_size) {
	param params[5] = {text_param("pad-mode", salt < 0 ? "pkcs1" : "pss")};
	if (hash[0] != '\0') params[1] = text_param("digest", hash);
	if (salt >= 0) {
		params[2] = text_param("mgf1-digest", hash);
		params[3] = (param){"saltlen", PARAM_INTEGER, &salt, sizeof salt, SIZE_MAX};
	}
	return operate(key, lib.EVP_PKEY_sign_init_ex, lib.EVP_PKEY_sign, params, in, in_size, out, out_size);
}

long signet_decrypt(void *key, const char *hash, const unsigned char *in, size_t in_size, unsigned char *out, size_t out_size) {
	param params[4] = {text_param("pad-mode", "oaep"), text_param("digest", hash), text_param("mgf1-digest", hash)};
	return operate(key, lib.EVP_PKEY_decrypt_init_ex, lib.EVP_PKEY_decrypt, params, in, in_size, out, out_size);
}

void *signet_p256_new(unsigned char *scalar, size_t size) {
	param params[3] = {text_param("group", "P-256"), {"priv", PARAM_UNSIGNED, scalar, size, SIZE_MAX}};
	void *key = import_key("EC", params);
	if (key == NULL) return NULL;

	void *ctx = lib.EVP_PKEY_CTX_new_from_pkey(lib.context, key, NULL);
	lib.EVP_PKEY_free(key); // the context has its own reference
	if (ctx != NULL && lib.EVP_PKEY_sign_init_ex(ctx, NULL) <= 0) {
		lib.EVP_PKEY_CTX_free(ctx);
		ctx = NULL;
	}
	clean_thread();
	return ctx;
}

void signet_p256_free(void *ctx) { lib.EVP_PKEY_CTX_free(ctx); }

long signet_p256_sign(void *ctx, const unsigned char *in, size_t in_size, unsigned char *out, size_t out_size) {
	int ok = lib.EVP_PKEY_sign(ctx, out, &out_size, in, in_size) > 0;
	clean_thread();
	return ok ? (long)out_size : -1;
}
