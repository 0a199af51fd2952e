package wrap

import (
	"bytes"
	"context"
	"crypto/subtle"
	"errors"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/detach"
)

// TransitConfig configures a transit seal. Field names follow Vault's configuration, except for
// token_file and timeout.
type TransitConfig struct {
	Name       string // name that distinguishes this seal from other transit seals; default "<mount path>/<key name>"
	Address    string // URL of the external KMS, as https://host:port; http is allowed only for loopback
	MountPath  string // mount path of the transit engine; default "transit"
	KeyName    string
	Namespace  string // Vault namespace of the transit engine; optional
	Token      string // token for the external KMS; set either Token or TokenFile
	TokenFile  string // file with the token, with mode 0600; reread for each request
	CACert     string // PEM file with the CA certificates to trust instead of the system's
	ClientCert string // PEM file with the TLS client certificate; requires ClientKey
	ClientKey  string
	ServerName string        // name expected in the KMS's certificate; default is the host in Address
	Timeout    time.Duration // time limit for each call to the KMS, including retries; default 10 s
}

// Transit encrypts the root key with the transit engine of an external Signet, Vault or OpenBao. It
// is safe for concurrent use.
type Transit struct {
	name, mount, key string
	base             string // URL of the external KMS, without a trailing slash
	namespace        string
	token            token
	timeout          time.Duration
	retryWait        time.Duration // delay before the first retry
	tls              tlsFiles
	reading          detach.Limit                      // for the token file and the TLS files
	status           *atomic.Pointer[seal.TokenStatus] // result of the latest token renewal; set by KeepToken
}

var _ seal.Wrapper = (*Transit)(nil)

const defaultTimeout = 10 * time.Second

// NewTransit validates c without contacting the KMS. It returns every problem as a *FieldError,
// joined into one error.
func NewTransit(c TransitConfig) (*Transit, error) {
	t := &Transit{mount: strings.Trim(c.MountPath, "/"), key: c.KeyName, namespace: strings.Trim(c.Namespace, "/"), timeout: c.Timeout}
	t.retryWait, t.status = firstRetryWait, new(atomic.Pointer[seal.TokenStatus])
	t.reading = detach.NewLimit(maxBlocked)
	if t.mount == "" {
		t.mount = "transit"
	}
	if t.timeout == 0 {
		t.timeout = defaultTimeout
	}
	if t.name = c.Name; t.name == "" {
		t.name = t.mount + "/" + t.key
	}
	segment := regexp.MustCompile(`^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$`)
	path := func(text string) bool { return segment.MatchString(text) && !strings.Contains(text, "..") }
	var found []error
	require := func(good bool, field, why string) {
		if !good {
			found = append(found, fieldError(field, "%s", why))
		}
	}
	require(t.timeout >= time.Second && t.timeout <= time.Minute, "timeout", "must be between 1s and 1m")
	if c.KeyName == "" {
		found = append(found, fieldError("key_name", "must be the name of the external KMS key that wraps the root key"))
	} else {
		require(path(c.KeyName) && !strings.Contains(c.KeyName, "/"), "key_name", "may contain only letters, digits, dots, hyphens, and underscores")
		require(seal.CheckName(t.name) == nil, "name", "must be 1 to 128 letters, digits, dots, hyphens, underscores, and slashes")
	}
	require(path(t.mount), "mount_path", "must be the path of a transit engine, such as transit")
	require(t.namespace == "" || path(t.namespace), "namespace", "must be the path of a namespace")
	require((c.Token == "") != (c.TokenFile == ""), "token", "set either token or token_file, but not both")
	require(c.Token == "" || validToken(c.Token), "token", "may contain only printable characters without spaces")
	if t.token = fixedToken(c.Token); c.TokenFile != "" {
		t.token = token{file: c.TokenFile}
	}
	var addressErr, tlsErr error
	t.base, addressErr = baseURL(c.Address)
	t.tls = tlsFiles{c.CACert, c.ClientCert, c.ClientKey, c.ServerName}
	_, tlsErr = t.tls.httpClient()
	if err := errors.Join(append(found, addressErr, tlsErr)...); err != nil {
		return nil, err
	}
	return t, nil
}

// Type is "transit".
func (t *Transit) Type() string { return "transit" }

// Name returns the configured name, or "<mount path>/<key name>".
func (t *Transit) Name() string { return t.name }

// MaxWrapTime returns the maximum total time for calling the methods Cluster, Wrap and Unwrap once
// each. Together they make at most five calls to the external KMS.
func (t *Transit) MaxWrapTime() time.Duration { return 5 * t.timeout }

// form identifies which optional parameters were sent with an encrypt request. Decryption needs the
// same ones, so the form is stored in Wrapping.Blob, before the ciphertext.
type form string

// The form depends on the external KMS's key. AEAD keys take associated data, derived keys also
// need a context, and RSA keys take neither.
//
// formPlain is safe without associated data: the plaintext itself identifies the cluster and
// generation, and package seal checks both.
const (
	formBound   form = "ad"
	formDerived form = "ad+context"
	formPlain   form = "plain"
)

func forms() []form { return []form{formBound, formDerived, formPlain} }

type cryptRequest struct {
	Plaintext  []byte `json:"plaintext,omitempty"`
	Ciphertext string `json:"ciphertext,omitempty"`
	AD         []byte `json:"associated_data,omitempty"`
	Context    []byte `json:"context,omitempty"`
}

func (f form) request(binding []byte) cryptRequest {
	var in cryptRequest
	if f != formPlain {
		in.AD = binding
	}
	if f == formDerived {
		in.Context = binding
	}
	return in
}

type cryptResponse struct {
	Data struct {
		Ciphertext string `json:"ciphertext"`
		Plaintext  []byte `json:"plaintext"`
	} `json:"data"`
}

// Wrap encrypts secret. Errors: *Failure.
func (t *Transit) Wrap(ctx context.Context, secret, binding []byte) (seal.Wrapping, error) {
	var first error
	for _, f := range forms() {
		in := f.request(binding)
		in.Plaintext = secret
		var out cryptResponse
		err := t.call(ctx, http.MethodPost, t.mount+"/encrypt/"+t.key, in, &out)
		if statusOf(err) == http.StatusBadRequest {
			if first == nil {
				first = err
			}
			continue // the transit key may not support this way of passing the binding, so try the next one
		}
		if err != nil {
			return seal.Wrapping{}, t.failure(err, "encrypt")
		}
		if out.Data.Ciphertext == "" {
			return seal.Wrapping{}, t.fail("returned no ciphertext; check that mount_path is a transit engine")
		}
		if f == formBound && t.ignoredAD(ctx, out.Data.Ciphertext, secret) {
			f = formPlain
		}
		return seal.Wrapping{Version: versionOf(out.Data.Ciphertext), Bound: f != formPlain, Blob: []byte(string(f) + "|" + out.Data.Ciphertext)}, nil
	}
	return seal.Wrapping{}, t.failure(first, "encrypt")
}

// ignoredAD reports whether the KMS ignored the associated data when encrypting, as Vault 1.12 and
// older do. It finds out by decrypting without that data. This matters because, after an upgrade,
// Vault refuses to decrypt such a ciphertext if associated data is sent.
func (t *Transit) ignoredAD(ctx context.Context, ciphertext string, secret []byte) bool {
	plaintext, err := t.decrypt(ctx, cryptRequest{Ciphertext: ciphertext})
	defer clear(plaintext)
	return err == nil && subtle.ConstantTimeCompare(plaintext, secret) == 1
}

func (t *Transit) decrypt(ctx context.Context, in cryptRequest) ([]byte, error) {
	var out cryptResponse
	err := t.call(ctx, http.MethodPost, t.mount+"/decrypt/"+t.key, in, &out)
	return out.Data.Plaintext, err
}

// Unwrap reverses Wrap. Errors are of type *Failure.
func (t *Transit) Unwrap(ctx context.Context, w seal.Wrapping, binding []byte) ([]byte, error) {
	f, ciphertext, ok := bytes.Cut(w.Blob, []byte("|"))
	if !ok || (form(f) != formBound && form(f) != formDerived && form(f) != formPlain) {
		return nil, &Failure{text: "the wrapped root key in the seal record was made by a newer release"}
	}
	in := form(f).request(binding)
	in.Ciphertext = string(ciphertext)
	plaintext, err := t.decrypt(ctx, in)
	if statusOf(err) == http.StatusBadRequest && in.AD != nil {
		// Retry without associated data, because an older version of the KMS may have ignored it
		// when encrypting. This is safe: a ciphertext that really is bound to associated data fails
		// the retry too.
		in.AD = nil
		if plaintext, err := t.decrypt(ctx, in); err == nil {
			return plaintext, nil
		}
	}
	if err != nil {
		return nil, t.failure(err, "decrypt")
	}
	return plaintext, nil
}

// Cluster returns the external KMS's cluster ID, or "" if it does not report one. Errors are of
// type *Failure.
func (t *Transit) Cluster(ctx context.Context) (string, error) {
	var out struct {
		ClusterID string `json:"cluster_id"`
	}
	if err := t.call(ctx, http.MethodGet, "sys/seal-status", nil, &out); err != nil {
		if statusOf(err) != 0 {
			return "", nil // tolerate HTTP errors, because a proxy may block all but the transit routes
		}
		return "", t.failure(err, "")
	}
	return out.ClusterID, nil
}

// versionOf returns the key version in a ciphertext such as "vault:v3:…", or 0 if there is none.
func versionOf(ciphertext string) uint32 {
	parts := strings.SplitN(ciphertext, ":", 3)
	if len(parts) != 3 || !strings.HasPrefix(parts[1], "v") {
		return 0
	}
	n, err := strconv.ParseUint(parts[1][1:], 10, 32)
	if err != nil {
		return 0
	}
	return uint32(n)
}
