package main

import (
	"context"
	"net/url"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"gocloud.dev/secrets"
	"gocloud.dev/secrets/awskms"
	"gocloud.dev/secrets/azurekeyvault"
	"gocloud.dev/secrets/gcpkms"
)

// A key is a key of a cloud KMS.
type key struct {
	url string // for secrets.OpenKeeper
	id  string // the URL without its scheme and query
}

// parseKey accepts a key's identifier as its cloud prints it, or a URL of gocloud.dev/secrets.
// Its errors do not quote text, which is the key material itself in a URL such as base64key://.
func parseKey(text string) (key, error) {
	switch text = strings.TrimSpace(text); {
	case strings.HasPrefix(text, "arn:"):
		text = awskms.Scheme + ":///" + text
	case strings.HasPrefix(text, "projects/"):
		text = gcpkms.Scheme + "://" + text
	case strings.HasPrefix(text, "https://"):
		text = azurekeyvault.Scheme + strings.TrimPrefix(text, "https")
	}
	u, err := url.Parse(text)
	if err != nil || u.User != nil {
		u = &url.URL{}
	}
	id := strings.Trim(u.Host+u.Path, "/")
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return key{}, fail(exitUsage, "the parameters after the key are malformed")
	}
	switch {
	case u.Scheme == awskms.Scheme && id != "":
		if a, err := arn.Parse(id); err == nil && !query.Has("region") {
			query.Set("region", a.Region) // the SDK does not take it from the ARN
		}
	case u.Scheme == gcpkms.Scheme:
		// Google encrypts with the name of a version, but does not decrypt with it.
		if !regexp.MustCompile(`^projects/[^/]+/locations/[^/]+/keyRings/[^/]+/cryptoKeys/[^/]+$`).MatchString(id) {
			return key{}, fail(exitUsage, "specify the full resource name of the Google key, without its version; see --help")
		}
	case u.Scheme == azurekeyvault.Scheme:
		// Without a version Azure takes the newest, which cannot decrypt what an older one encrypted.
		if !regexp.MustCompile(`^[^/.]+\.vault\.[^/]+/keys/[^/]+/[0-9a-fA-F]{32}$`).MatchString(id) {
			return key{}, fail(exitUsage, "specify the URL of an Azure key with its version, because unsealing would otherwise fail after a key rotation; see --help")
		}
	default:
		return key{}, fail(exitUsage, "the key must be an AWS KMS, Google Cloud KMS, or Azure Key Vault key; see --help")
	}
	u.RawQuery = query.Encode()
	return key{u.String(), id}, nil
}

// call asks the KMS to encrypt or decrypt in.
func (k key) call(ctx context.Context, encrypt bool, in []byte) ([]byte, error) {
	keeper, err := secrets.OpenKeeper(ctx, k.url)
	if err != nil {
		return nil, err
	}
	defer keeper.Close()
	if encrypt {
		return keeper.Encrypt(ctx, in)
	}
	// AWS would use whichever key the ciphertext names. A configuration that names another key would
	// then seem to work, until the old key is deleted.
	return keeper.DecryptWithOptions(ctx, in, &secrets.DecryptOptions{BeforeDecrypt: func(as func(any) bool) error {
		if request := (*kms.DecryptInput)(nil); as(&request) {
			request.KeyId = &k.id
		}
		return nil
	}})
}
