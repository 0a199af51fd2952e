package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// AppRoleSource logs in with the IDs that are in the files at the time, so that they can be replaced.
func AppRoleSource(method client.AppRole, roleIDFile, secretIDFile string, warn func(string)) (client.TokenSource, error) {
	var (
		mu               sync.Mutex
		roleID, secretID client.Secret // those of source
		source           client.TokenSource
	)
	current := func() (client.TokenSource, error) {
		role, roleErr := readID(roleIDFile, "role_id", false)
		secret, secretErr := readID(secretIDFile, "secret_id", true)
		err := errors.Join(roleErr, secretErr)
		mu.Lock()
		defer mu.Unlock()
		if err == nil && (role.Reveal() != roleID.Reveal() || secret.Reveal() != secretID.Reveal()) {
			roleID, secretID, source = role, secret, method.TokenSource(role.Reveal(), secret)
		}
		return source, err
	}
	_, err := current()
	return func(ctx context.Context) (client.Secret, error) {
		source, unread := current() // while a file is being replaced, the last ids serve
		token, err := source(ctx)
		switch {
		case unread != nil && err != nil:
			err = fmt.Errorf("%v; logging in with the previous role ID and secret ID also failed: %w", unread, err)
		case unread != nil:
			warn(fmt.Sprint("still using the previous role ID and secret ID: ", unread))
		}
		return token, err
	}, err
}

// readID returns the id in a file, which may also hold the whole output of the command that made it.
// Without a path the id is zero.
func readID(path, label string, private bool) (id client.Secret, err error) {
	if path == "" {
		return id, nil
	}
	f, err := os.Open(path)
	if err != nil {
		// The path is not quoted, since it may be the id itself.
		return id, fmt.Errorf("cannot open the file with the %s: %w", label, errors.Unwrap(err))
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && private {
		err = savedtext.CheckPrivate(path, info)
	}
	if err != nil {
		return id, err
	}
	text, err := io.ReadAll(io.LimitReader(f, 16<<10))
	if err == nil {
		text, err = savedtext.Decode(text)
	}
	if err != nil {
		return id, fmt.Errorf("%s: %w", path, err)
	}
	text = savedtext.Pasted(text)
	ids := savedtext.Labelled(string(text), label)
	if members := map[string]any{}; json.Unmarshal(text, &members) == nil {
		member, _ := members[label].(string)
		ids = strings.Fields(member)
	} else if ids == nil {
		ids = strings.Fields(savedtext.Secret(string(text)))
	}
	if len(ids) != 1 {
		return id, fmt.Errorf("%s must contain one %s, and nothing else", path, label)
	}
	return wire.SecretOf(ids[0]), nil
}
