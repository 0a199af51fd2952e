package api

import (
	"bytes"
	"errors"
	"net/http"
	"reflect"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
)

// Limits on bodies, in bytes.
const (
	strangersBody = 1 << 20  // without a token
	controlBody   = 1 << 20  // with one, where nothing long is sent
	callersBody   = 32 << 20 // where inputs and batches are sent
	maxDepth      = 64       // of nested JSON

	callersBudget   = 544 << 20 // of all bodies at once; one address, such as a proxy, gets 256 MiB for large ones
	callersSmall    = 32 << 20  // the part of it that is for small ones
	strangersBudget = 32 << 20  // of those without a token, so that they cannot use up the other
	strangersSmall  = 8 << 20
)

// Vault's clients send members that we do not know and, through proxies, members
// twice; our own paths take neither. Names are matched exactly in both.
var (
	lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true))
	known   = json.JoinOptions(lenient, json.RejectUnknownMembers(true))
	strict  = json.JoinOptions(json.RejectUnknownMembers(true))
)

// decodeBody decodes a body; none, "null" and "{}" are all "no fields". On Vault's paths it
// returns a warning that names the fields which it ignored.
func decodeBody(body []byte, into any, own bool) (warning string, err error) {
	body = bytes.TrimSpace(bytes.TrimPrefix(body, []byte("\xef\xbb\xbf"))) // RFC 8259, section 8.1, lets a parser ignore the mark
	if len(body) == 0 || string(body) == "null" {
		return "", nil
	}
	if body[0] != '{' {
		return "", notObject(body)
	}
	if tooDeep(body) {
		return "", errTooDeep
	}
	if own {
		err = json.Unmarshal(body, into, strict)
	} else if err = json.Unmarshal(body, into, known); errors.Is(err, json.ErrUnknownName) {
		// Few requests have one, and only they are decoded and searched again.
		in := reflect.ValueOf(into).Elem()
		in.SetZero()
		if err = json.Unmarshal(body, into, lenient); err == nil {
			warning = unknownFields(body, in.Type()).warning()
		}
	}
	if err != nil {
		return "", badBody(err, body)
	}
	takeBack(body, into)
	return warning, nil
}

// notObject says what a body is that does not begin as an object.
func notObject(body []byte) error {
	text, err := savedtext.Decode(body)
	switch {
	case err == nil && len(text) != len(body):
		return errs.New(http.StatusBadRequest, wire.InvalidJSON, "the body is UTF-16: JSON is sent as UTF-8")
	case err != nil || body[0] == '"' || body[0] == '[' || savedtext.DescribeJSONError(text) == "":
		return errNotObject
	}
	return errs.New(http.StatusBadRequest, wire.InvalidJSON, errNotObject.Error()+": "+savedtext.DescribeJSONError(text))
}

// badBody says which member is wrong and what was wanted, but not what was there:
// it may be a secret in the wrong place.
func badBody(err error, body []byte) error {
	// Before what is wrong with a field: the decoder may have met that first.
	if mistake := savedtext.DescribeJSONError(body); mistake != "" {
		return errs.New(http.StatusBadRequest, wire.InvalidJSON, "the body is not valid JSON: "+mistake)
	}
	var semantic *json.SemanticError
	if errors.As(err, &semantic) {
		where := string(semantic.JSONPointer)
		if errors.Is(err, json.ErrUnknownName) {
			return errs.New(http.StatusBadRequest, wire.UnknownField, "unknown field "+kms.Quote(where)+"; this path refuses fields that it does not know")
		}
		why := "wrong type"
		for _, want := range wireErrors {
			if errors.Is(err, want) {
				why = want.Error()
			}
		}
		return errs.New(http.StatusBadRequest, wire.BadRequest, "field "+kms.Quote(where)+": "+why)
	}
	if errors.Is(err, jsontext.ErrDuplicateName) {
		return errs.New(http.StatusBadRequest, wire.InvalidJSON, "the body names a field twice: "+savedtext.DescribeDuplicateName(body))
	}
	return errs.New(http.StatusBadRequest, wire.InvalidJSON, "the body is not valid JSON")
}

var wireErrors = []error{
	wire.ErrBatchTooLong, wire.ErrWantBatch, wire.ErrWantInt, wire.ErrWantNumber, wire.ErrWantBool, wire.ErrWantDuration, wire.ErrWantText, wire.ErrWantList, wire.ErrWantMap, wire.ErrWantBase64, wire.ErrWantAudience, wire.ErrWantKeyValues,
}

// tooDeep counts brackets outside of strings, before anything is decoded.
func tooDeep(b []byte) bool {
	depth, inString := 0, false
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case inString:
			if c == '\\' {
				i++
			} else if c == '"' {
				inString = false
			}
		case c == '"':
			// Most of a body is one long base64 string: jump to its end.
			if end := bytes.IndexByte(b[i+1:], '"'); end >= 0 && bytes.IndexByte(b[i+1:i+1+end], '\\') < 0 {
				i += end + 1
			} else {
				inString = true
			}
		case c == '{' || c == '[':
			if depth++; depth > maxDepth {
				return true
			}
		case c == '}' || c == ']':
			depth--
		}
	}
	return false
}
