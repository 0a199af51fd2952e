package backup

import "bytes"

// sniffSize is how much of a file identify needs.
const sniffSize = 64

const tombstonesStart = `{"format":"` + TombstonesFormat

// identify says what a file that begins with head is, for the message about a file in the wrong
// place. It returns "" if it cannot tell.
func identify(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		return "it is compressed, so you may have passed the backup instead"
	case bytes.HasPrefix(head, []byte(tombstonesStart)):
		return "it is a tombstones file; pass the backup (.snapshot) file instead"
	case bytes.HasPrefix(head, []byte(`{"errors":`)):
		return "it contains an API error response, so the download failed; save it again"
	case bytes.HasPrefix(head, []byte(fileMeta+"\x00")):
		return "it was unpacked, so use the file as it was saved"
	case bytes.HasPrefix(head, []byte("H4sI")):
		return "it is in base64, so decode it first"
	case bytes.HasPrefix(head, []byte("\xff\xfe")), bytes.HasPrefix(head, []byte("\xef\xbb\xbf")), bytes.HasPrefix(head, []byte("\x1f\xef\xbf\xbd")):
		return "it was converted as text, for example by PowerShell's '>'; save it again with " +
			"'signet operator snapshot save' or 'signet operator snapshot tombstones'"
	}
	return ""
}

// withIdentity extends the refusal of a file that begins with head by what identify knows.
func withIdentity(refusal string, head []byte) string {
	if what := identify(head); what != "" {
		return refusal + ": " + what
	}
	return refusal
}
