package client

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// maxIDFile is the size limit of a file with a role ID or a secret ID, in bytes.
const maxIDFile = 16 << 10

// The prefixes of the secret IDs and wrapping tokens that the server generates.
const (
	secretIDPrefix      = "sgs."
	wrappingTokenPrefix = "sgw."
)

// generatedID matches a secret ID, a wrapping token, or a UUID, which is the form of a role ID and of Vault's secret
// IDs.
var generatedID = regexp.MustCompile(
	`^(?:sg[sw]\.[\w-]{16,}|[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12})$`)

// appRoleIDs are the credentials of an AppRole login.
type appRoleIDs struct {
	role     Secret
	secret   Secret // zero for a role without bind_secret_id
	fromPipe bool   // whether one of the files can't be read a second time
}

func (a appRoleIDs) equal(b appRoleIDs) bool {
	return a.role.Reveal() == b.role.Reveal() && a.secret.Reveal() == b.secret.Reveal()
}

// readAppRoleIDs reads RoleIDFile and SecretIDFile. Its errors never quote their contents.
func (l LoginSettings) readAppRoleIDs() (appRoleIDs, error) {
	if l.RoleIDFile == "" {
		return appRoleIDs{}, fmt.Errorf("%w: an AppRole login needs a role ID; "+
			"set SIGNET_ROLE_ID_FILE to the path of a file that contains it", ErrNoToken)
	}

	roleFile := idFile{path: l.RoleIDFile, field: "role_id", variable: "SIGNET_ROLE_ID_FILE"}
	role, roleFromPipe, err := roleFile.readID()
	if err != nil {
		return appRoleIDs{}, err
	}
	if l.SecretIDFile == "" {
		return appRoleIDs{role: role, fromPipe: roleFromPipe}, nil
	}

	secretFile := idFile{path: l.SecretIDFile, field: "secret_id", variable: "SIGNET_SECRET_ID_FILE", secret: true}
	secret, secretFromPipe, err := secretFile.readID()
	if err != nil {
		return appRoleIDs{}, err
	}
	return appRoleIDs{role: role, secret: secret, fromPipe: roleFromPipe || secretFromPipe}, nil
}

// idFile is a file with a role ID or a secret ID.
type idFile struct {
	path     string
	field    string // the ID's name in the API
	variable string // the environment variable that may have supplied the path
	secret   bool
}

func (f idFile) readID() (id Secret, fromPipe bool, err error) {
	file, err := os.Open(savedtext.ExpandHome(f.path))
	if err != nil {
		return Secret{}, false, f.cannotOpen(err)
	}
	defer func() { _ = file.Close() }()

	info, err := file.Stat()
	if err != nil {
		return Secret{}, false, err
	}
	if info.IsDir() {
		return Secret{}, false, fmt.Errorf("%s is a directory, not the file with the %s", f.path, f.field)
	}
	if f.secret {
		if err := savedtext.CheckPrivate(f.path, info); err != nil {
			return Secret{}, false, err
		}
	}

	raw, err := io.ReadAll(io.LimitReader(file, maxIDFile+1))
	if err != nil {
		return Secret{}, false, err
	}

	id, err = f.parse(raw)
	return id, !info.Mode().IsRegular(), err
}

// cannotOpen describes an error of os.Open without the path, which may be the secret ID itself.
func (f idFile) cannotOpen(err error) error {
	name := "the file with the " + f.field
	if f.path == savedtext.Getenv(f.variable) {
		name += " in " + f.variable
	}

	cause := errors.Unwrap(err)
	if generatedID.MatchString(f.path) {
		cause = errors.New("the value is an ID instead of a path; save the ID to a file, and give that file's path")
	}
	return fmt.Errorf("cannot open %s: %w", name, cause)
}

// parse returns the one ID in the file's contents.
func (f idFile) parse(raw []byte) (Secret, error) {
	if len(raw) > maxIDFile {
		return Secret{}, fmt.Errorf("%s is longer than %d KiB, so it isn't the file with the %s",
			f.path, maxIDFile>>10, f.field)
	}

	decoded, err := savedtext.Decode(raw)
	if err != nil {
		return Secret{}, fmt.Errorf("%s: %w", f.path, err)
	}

	text := strings.TrimSpace(string(savedtext.Pasted(decoded)))
	ids := idsIn(text, f.field)
	has := func(prefix string) bool {
		if len(ids) == 1 {
			return strings.HasPrefix(ids[0], prefix)
		}
		return strings.Contains(text, prefix)
	}

	switch {
	case text == "":
		return Secret{}, fmt.Errorf("%s must contain one %s, but it is empty", f.path, f.field)
	case has(wrappingTokenPrefix):
		return Secret{}, fmt.Errorf("%s contains a wrapping token instead of the %s; "+
			"unwrap it first with: signet unwrap --field %[2]s", f.path, f.field)
	case !f.secret && has(secretIDPrefix):
		return Secret{}, fmt.Errorf("%s contains a secret_id instead of the role_id; "+
			"check whether the two files are swapped", f.path)
	case len(ids) == 1:
		return wire.SecretOf(ids[0]), nil
	}

	if problem := savedtext.DescribeJSONError([]byte(text)); problem != "" && text[0] == '{' {
		return Secret{}, fmt.Errorf("%s must contain one %s, but its JSON is invalid: %s", f.path, f.field, problem)
	}
	return Secret{}, fmt.Errorf("%s must contain one %s, and nothing else", f.path, f.field)
}

// idsIn returns the values in text that could be the ID. The text may be the whole output of the command or API call
// that returned the ID as field.
func idsIn(text, field string) []string {
	var object map[string]any
	if json.Unmarshal([]byte(text), &object) == nil {
		if data, ok := object["data"].(map[string]any); ok && object[field] == nil {
			object = data
		}

		id, _ := object[field].(string)
		if id = strings.TrimSpace(id); id == "" {
			return nil
		}
		return []string{id}
	}

	if ids := savedtext.Labelled(text, field); ids != nil { //nolint:misspell // the name is part of the SDK
		return ids
	}
	return strings.Fields(savedtext.Secret(text))
}
