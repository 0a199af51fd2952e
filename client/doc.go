// Package client is the Go SDK for Signet. It signs, verifies, encrypts, decrypts, and issues JWTs with keys that stay
// on the server.
//
// Create one [Client] for your whole program. [FromEnvironment] reads the same variables as the CLI, such as
// SIGNET_ADDR and SIGNET_TOKEN:
//
//	cl, err := client.New(client.FromEnvironment())
//	if err != nil {
//		return err
//	}
//	signed, err := cl.Transit("").Sign(ctx, "release", wire.SignRequest{Input: wire.BytesOf(message)})
//
// Requests and responses are types of package [wire]. These are the main entry points:
//
//   - [Client.Transit] manages keys, and signs, verifies, encrypts, and decrypts with them.
//   - [Transit.EncryptAll], [Transit.DecryptAll], [Transit.RewrapAll], and [Transit.HMACAll] process many values, such
//     as a database column. The subpackage stream encrypts files of any size.
//   - [Transit.Signer] returns a crypto.Signer for crypto/x509 and crypto/tls.
//   - [Transit.KeySet] signs the JWTs that your service builds, and serves their JWKS. The subpackages golangjwt and
//     gojose connect it to those libraries.
//   - [Client.JWT] has Signet build JWTs from a profile. The subpackage verify checks them without a Signet token.
//   - The subpackage signettest starts a real node for your tests.
//
// # Logging in
//
// [FromEnvironment] logs in without any code if you set SIGNET_ROLE_ID_FILE and SIGNET_SECRET_ID_FILE, or SIGNET_ROLE
// and SIGNET_JWT_FILE. Otherwise, set [Config.Token] to a source such as [AppRole.TokenSource]. The client logs in on
// first use, before its token expires, and after its token is revoked.
//
// # Errors and retries
//
// Use errors.Is with values such as [ErrPermissionDenied] and [ErrUnavailable], or errors.As with [*Error] for the
// code and the field. The client retries temporary failures, and fails over between [Config.Addresses].
//
// A write takes effect at most once, because every retry carries the idempotency key of the first attempt. A write
// without such a key is retried only if that is certainly harmless. If the client can't tell whether a write took
// effect, the error matches [ErrOutcomeUnknown]. Read the object before you write it again.
//
// # Tracing
//
// [Config.WrapTransport] adds tracing or metrics to each request, and [OnRequestID] gives you the ID of a call's audit
// record. The client itself logs only an ignored context or associated data, as [Config.Warn] describes. It never
// follows a redirect, or sends a token to another host unencrypted.
package client
