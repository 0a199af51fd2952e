// The calls that Go makes into libcrypto. Each is complete in itself, because libcrypto's error queue
// belongs to a thread, and a goroutine may change threads between two calls.

#include <stddef.h>

// The numbers of a private key: n, e, d, p, q, dP, dQ and qInv.
#define SIGNET_KEY_PARTS 8

// signet_load opens the library, which must have at least the given OPENSSL_VERSION_NUMBER. It
// returns 1 and the library's version in text, or 0 and the reason. The other functions need one
// successful call.
int signet_load(const char *file, unsigned long oldest, char *text, size_t text_size);

// signet_key_new returns an EVP_PKEY, or NULL. parts holds SIGNET_KEY_PARTS numbers of size bytes
// each, in the machine's byte order.
void *signet_key_new(unsigned char *parts, size_t size);

void signet_key_free(void *key);

// signet_sign signs a digest, with PSS and a salt of that many bytes, or with PKCS #1 v1.5 if salt is
// negative. An empty hash signs the input as is. It returns the length of the result, or -1.
long signet_sign(void *key, const char *hash, int salt, const unsigned char *in, size_t in_size, unsigned char *out, size_t out_size);

// signet_decrypt decrypts OAEP with an empty label. It returns the length of the result, or -1.
long signet_decrypt(void *key, const char *hash, const unsigned char *in, size_t in_size, unsigned char *out, size_t out_size);

// signet_p256_new returns an EVP_PKEY_CTX that is ready to sign and owns a copy of the key, or NULL.
// The private scalar is in the machine's byte order.
void *signet_p256_new(unsigned char *scalar, size_t size);

void signet_p256_free(void *ctx);

// signet_p256_sign signs a digest, and returns the length of the DER signature or -1. Only one thread
// may use a context at a time.
long signet_p256_sign(void *ctx, const unsigned char *in, size_t in_size, unsigned char *out, size_t out_size);
