package secrettext

import (
	"errors"
	"fmt"
	"os"

	"github.com/signet-kms/signet/client/savedtext"
)

// ErrEmptyFile is the error of ReadJoinToken for a file without a token.
var ErrEmptyFile = errors.New("is empty")

// ReadJoinToken returns the join token in a file, which it reads like piped input.
// It fails if everybody can access the file.
func ReadJoinToken(name string) (string, error) {
	name = savedtext.ExpandHome(name)
	info, err := os.Stat(name)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", name)
	}
	if err := savedtext.CheckPrivate(name, info); err != nil {
		return "", err
	}
	content, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	text, err := savedtext.Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	const kind = "join token"
	lines, err := Lines(string(text), kind)
	labeled := HasLabels(lines, kind)
	var secrets []string
	for _, line := range lines {
		if secret, _ := line.Secret(kind, labeled); secret != "" {
			secrets = append(secrets, secret)
		}
	}
	switch {
	case err != nil || len(secrets) > 1:
		return "", fmt.Errorf("%s must contain one join token, or the whole output of the command that created it", name)
	case len(secrets) == 0:
		return "", fmt.Errorf("%s %w", name, ErrEmptyFile)
	}
	return secrets[0], nil
}
