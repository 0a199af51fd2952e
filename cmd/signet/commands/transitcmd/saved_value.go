package transitcmd

import (
	"bytes"
	"errors"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// versionedValue matches a whole ciphertext, signature or HMAC in a table, JSON or YAML.
var versionedValue = regexp.MustCompile(`(vault:v\d+:[\w+/=-]+)(?:[\s"'\x60]|$)`)

// soleValue returns the ciphertext, signature or HMAC in a command's saved output. Text that begins
// with such a value, or has none, is left for the server to judge.
func soleValue(text, kind string) (string, error) {
	if text = strings.TrimSpace(string(savedtext.Pasted([]byte(text)))); strings.HasPrefix(text, "vault:") {
		return text, nil
	}
	if strings.Count(text, "vault:v") > 1 {
		return "", cli.WithHints(errors.New("the input has more than one "+kind), "run the command once for each")
	}
	if found := versionedValue.FindStringSubmatch(text); found != nil {
		return found[1], nil
	}
	return text, nil
}

// ciphertextIn returns the ciphertext in the input of cmd.
func ciphertextIn(cmd *cobra.Command, input []byte) (string, error) {
	text, err := savedtext.Decode(input)
	if err != nil {
		return "", cli.WithHints(err, "a ciphertext is text that begins with vault:v")
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return "", cli.Usage(cmd, "there is no ciphertext in the input")
	}
	return soleValue(string(text), "ciphertext")
}
