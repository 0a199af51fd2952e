package api

import (
	"encoding/base64"
	"encoding/pem"
	"net/url"
	"strings"
)

// CertDecoder undoes one layer of the encoding in which a proxy sends certificates. The last one must
// yield their DER, concatenated.
type CertDecoder func(string) (string, error)

// CertDecoderNamed returns the decoder that Vault calls URL, BASE64 or DER, or nil for another name.
func CertDecoderNamed(name string) CertDecoder {
	return map[string]CertDecoder{"URL": unescapeCertificates, "BASE64": decodeBase64List, "DER": pemToDER}[strings.ToUpper(name)]
}

// unescapeCertificates undoes percent-encoding. Some proxies leave the "+" of base64 as it is, and others
// write "+" for the space in a PEM label.
func unescapeCertificates(text string) (string, error) {
	return url.PathUnescape(strings.ReplaceAll(text, "+CERTIFICATE-", " CERTIFICATE-"))
}

// decodeBase64List decodes items that are separated by commas, and may stand between colons (RFC 9440).
func decodeBase64List(text string) (string, error) {
	var out []byte
	for item := range strings.SplitSeq(text, ",") {
		var err error
		if out, err = base64.StdEncoding.AppendDecode(out, []byte(strings.Trim(item, " :"))); err != nil {
			return "", err
		}
	}
	return string(out), nil
}

func pemToDER(text string) (string, error) {
	var out []byte
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		out = append(out, block.Bytes...)
	}
	return string(out), nil
}
