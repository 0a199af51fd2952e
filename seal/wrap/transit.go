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
)

// TransitConfig says where a transit engine is. The names of the fields are those
// of Vault's configuration, but for token_file and timeout.
type TransitConfig struct {
	Name       string // tells two of them apart; "" is mount path and key
	Address    string // https://host:port; http for loopback alone
	MountPath  string // "" is transit
	KeyName    string
	Namespace  string // "" sends none
	Token      string // this or TokenFile
	TokenFile  string // mode 0600; read at each call
	CACert     string // PEM file whose certificates replace the roots of the system
	ClientCert string // PEM files, both or none
	ClientKey  string
	ServerName string        // in the certificate; "" is the host of Address
	Timeout    time.Duration // of one call with its retries; 0 is 10 s
}

// Transit wraps with the transit engine of another Signet, Vault or OpenBao. It is
// safe for concurrent use.
type Transit struct {
	name, mount, key string
	base             string // address without a slash at its end
	namespace        string
	token            token
	timeout          time.Duration
	retryWait        time.Duration // before the second attempt of a call
	tls              tlsFiles
	status           *atomic.Pointer[seal.TokenStatus] // written by KeepToken
}

var _ seal.Wrapper = (*Transit)(nil)

const defaultTimeout = 10 * time.Second

// NewTransit checks a configuration; it asks nobody. Errors: *FieldError,
// all that there are, joined.
func NewTransit(c TransitConfig) (*Transit, error) {
	t := &Transit{mount: strings.Trim(c.MountPath, "/"), key: c.KeyName, namespace: strings.Trim(c.Namespace, "/"), timeout: c.Timeout}
	t.retryWait, t.status = firstRetryWait, new(atomic.Pointer[seal.TokenStatus])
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
	unless := func(good bool, field, why string) {
		if !good {
			found = append(found, wrong(field, "%s", why))
		}
	}
	unless(t.timeout >= time.Second && t.timeout <= time.Minute, "timeout", "want 1s to 1m")
	if c.KeyName == "" {
		found = append(found, wrong("key_name", "which key of the other side wraps the root key?"))
	} else {
		unless(path(c.KeyName) && !strings.Contains(c.KeyName, "/"), "key_name", "want letters, digits, dots, hyphens and underscores")
		unless(seal.CheckName(t.name) == nil, "name", "want 1 to 128 letters, digits, dots, hyphens, underscores and slashes")
	}
	unless(path(t.mount), "mount_path", "want the path of a transit engine, such as transit")
	unless(t.namespace == "" || path(t.namespace), "namespace", "want the path of a namespace")
	unless((c.Token == "") != (c.TokenFile == ""), "token", "want either token or token_file")
	unless(c.Token == "" || goodToken(c.Token), "token", "it is no token: printable characters without blanks")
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

// Name is what the configuration calls it, or mount path and key.
func (t *Transit) Name() string { return t.name }

// MaxWrapTime is the longest that Cluster, Wrap and Unwrap take together: whichever form the
// key takes, they make at most five calls.
func (t *Transit) MaxWrapTime() time.Duration { return 5 * t.timeout }

// form is what a transit key takes beside the plaintext. Which one it took stands
// before the ciphertext in the blob.
type form string

// A key that authenticates associated data takes it; one that derives keys wants a
// context too; an RSA key takes neither. What is unwrapped says itself whose it is
// (see package seal), so a form that binds nothing is no way around anything.
const (
	formBound   form = "ad"
	formDerived form = "ad+context"
	formPlain   form = "plain"
)

func forms() []form { return []form{formBound, formDerived, formPlain} }

type cryptRequest struct {
	Plaintext  []byte `json:"plaintext,omitempty"` // base64 in JSON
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

type cryptAnswer struct {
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
		var out cryptAnswer
		err := t.call(ctx, http.MethodPost, t.mount+"/encrypt/"+t.key, in, &out)
		if statusOf(err) == http.StatusBadRequest {
			if first == nil {
				first = err
			}
			continue // perhaps it does not take what came beside the plaintext
		}
		if err != nil {
			return seal.Wrapping{}, t.failure(err, "encrypt")
		}
		if out.Data.Ciphertext == "" {
			return seal.Wrapping{}, t.fail("answers encrypt without a ciphertext: it is no transit engine")
		}
		if f == formBound && t.ignoredAD(ctx, out.Data.Ciphertext, secret) {
			f = formPlain
		}
		return seal.Wrapping{Version: versionOf(out.Data.Ciphertext), Bound: f != formPlain, Blob: []byte(string(f) + "|" + out.Data.Ciphertext)}, nil
	}
	return seal.Wrapping{}, t.failure(first, "encrypt")
}

// ignoredAD reports whether a ciphertext decrypts without its associated data. Vault 1.12 and
// older ignore the field, and after an upgrade refuse the ciphertext if it is sent.
func (t *Transit) ignoredAD(ctx context.Context, ciphertext string, secret []byte) bool {
	plaintext, err := t.decrypt(ctx, cryptRequest{Ciphertext: ciphertext})
	defer clear(plaintext)
	return err == nil && subtle.ConstantTimeCompare(plaintext, secret) == 1
}

func (t *Transit) decrypt(ctx context.Context, in cryptRequest) ([]byte, error) {
	var out cryptAnswer
	err := t.call(ctx, http.MethodPost, t.mount+"/decrypt/"+t.key, in, &out)
	return out.Data.Plaintext, err
}

// Unwrap decrypts what Wrap made. Errors: *Failure.
func (t *Transit) Unwrap(ctx context.Context, w seal.Wrapping, binding []byte) ([]byte, error) {
	f, ciphertext, ok := bytes.Cut(w.Blob, []byte("|"))
	if !ok || (form(f) != formBound && form(f) != formDerived && form(f) != formPlain) {
		return nil, &Failure{text: "the wrapped root key in the seal record was made by a newer release"}
	}
	in := form(f).request(binding)
	in.Ciphertext = string(ciphertext)
	plaintext, err := t.decrypt(ctx, in)
	if statusOf(err) == http.StatusBadRequest && in.AD != nil {
		// The KMS may have ignored the associated data before an upgrade. Asking without it
		// weakens nothing: a ciphertext that was made with it does not decrypt that way.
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

// Cluster returns the cluster id of the other side, "" if it does not say. Errors:
// *Failure.
func (t *Transit) Cluster(ctx context.Context) (string, error) {
	var out struct {
		ClusterID string `json:"cluster_id"`
	}
	if err := t.call(ctx, http.MethodGet, "sys/seal-status", nil, &out); err != nil {
		if statusOf(err) != 0 {
			return "", nil // something stands before it that lets transit pass alone
		}
		return "", t.failure(err, "")
	}
	return out.ClusterID, nil
}

// versionOf reads the key's version from "vault:v3:…", 0 if it is not there.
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
