package wire

import "github.com/go-json-experiment/json/jsontext"

// KeyRestoreRequest is the body of POST :mount/restore[/:name]. Without a name in the path, the key
// keeps the name that it has in the backup. The response data is [KeyData].
type KeyRestoreRequest struct {
	// A key backup from Vault or OpenBao: the base64 value, or any output of `vault read transit/backup/NAME`.
	Backup KeyBackup `json:"backup,omitzero" api:"required"`
	// If given, it must match the name in the path, or the name in the backup if the path has none.
	Name String `json:"name,omitzero"`
	// Add the backup's newer versions to an earlier copy of the same key. It never overwrites a different key.
	Force Bool `json:"force,omitzero"`
}

// KeyBackup is the text of a key backup from Vault or OpenBao: the base64 value, or any output of `vault read
// transit/backup/NAME`. It contains private keys in plaintext.
//
// It is redacted like [Bytes] and can be wiped like it, but its JSON form is the text itself.
type KeyBackup struct{ Bytes }

// KeyBackupOf wraps text, which must be UTF-8, without copying.
func KeyBackupOf(text []byte) KeyBackup { return KeyBackup{BytesOf(text)} }

// UnmarshalJSON accepts a string or null, and returns [ErrWantText] otherwise.
func (b *KeyBackup) UnmarshalJSON(raw []byte) error {
	if jsontext.Value(raw).Kind() == 'n' {
		*b = KeyBackup{}
		return nil
	}
	text, err := jsontext.AppendUnquote(make([]byte, 0, len(raw)), raw) // one allocation, so that no copy is left behind
	if err != nil {
		clear(text)
		return ErrWantText
	}
	*b = KeyBackupOf(text)
	return nil
}

// MarshalJSONTo writes the unredacted text. It returns [ErrNotForLogs] if encoding/json calls it.
func (b KeyBackup) MarshalJSONTo(enc *jsontext.Encoder) error {
	if calledByEncodingJSON(enc) {
		return ErrNotForLogs
	}

	text, err := b.Value()
	if err != nil {
		return err
	}
	quoted, err := jsontext.AppendQuote(enc.AvailableBuffer(), text)
	if err != nil {
		return ErrWantText
	}
	return enc.WriteValue(quoted)
}
