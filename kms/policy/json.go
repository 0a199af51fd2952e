package policy

import (
	"encoding/json"
	"strings"
	"unicode/utf8"
)

// parseJSON parses the JSON form of a policy:
//
//	{"path": {"<path>": {"capabilities": ["<word>", …]}, …}}
//
// It accepts only this structure, so nesting is bounded. It rejects duplicate members, because JSON
// parsers disagree on their meaning. As in Vault, a list of objects may replace an object, because
// HCL-to-JSON converters emit blocks that way.
func (p *parser) parseJSON() error {
	j := &jsonReader{parser: p, dec: json.NewDecoder(strings.NewReader(p.text))}
	err := j.objects("a policy", func(at int, key string) error {
		switch key {
		case "path":
			return j.objects("path", j.pathRule)
		case "name": // a name is allowed, but its value is ignored
			_, _, err := j.str(key, "")
			return err
		}
		return p.errorAt(at, `unknown name %s; allowed here: "path"`, quote(key))
	})
	if err != nil {
		return err
	}
	end := int(j.dec.InputOffset())
	if strings.TrimSpace(p.text[end:]) != "" {
		return p.errorAt(end, "unexpected text after the policy's JSON object")
	}
	return nil
}

type jsonReader struct {
	*parser
	dec *json.Decoder
}

// pathRule reads the rule of one path.
func (j *jsonReader) pathRule(at int, pattern string) error {
	var caps Capability
	var w Wrapping
	err := j.objects("a path", func(at int, key string) error {
		var given Capability
		var err error
		switch key {
		case "policy":
			var word string
			if at, word, err = j.str("policy", shorthandWords); err == nil {
				given, err = j.shorthand(at, word)
			}
		case "capabilities":
			given, err = j.capabilities()
		case minWrappingTTL, maxWrappingTTL:
			err = j.wrappingTTL(&w, key)
		case "comment":
			_, _, err = j.str("comment", "")
		default:
			err = j.errorAt(at, "%s", refusedName(key))
		}
		caps |= given
		return err
	})
	if err != nil {
		return err
	}
	return j.add(at, pattern, caps, w)
}

func (j *jsonReader) capabilities() (Capability, error) {
	at, tok, err := j.next()
	if err != nil {
		return 0, err
	}
	if tok != json.Delim('[') {
		return 0, j.errorAt(at, "capabilities must be a list of strings; allowed: %s", capabilityWords)
	}
	var caps Capability
	for j.dec.More() {
		at, word, err := j.str("a capability", capabilityWords)
		if err != nil {
			return 0, err
		}
		c, err := j.capability(at, word)
		if err != nil {
			return 0, err
		}
		caps |= c
	}
	_, _, err = j.next()
	return caps, err
}

// objects reads an object or a list of objects. After reading each member's name, it invokes the
// callback, which must read the value.
func (j *jsonReader) objects(desc string, member func(at int, key string) error) error {
	at, tok, err := j.next()
	if err != nil {
		return err
	}
	if tok != json.Delim('[') {
		return j.members(at, tok, desc, member)
	}
	for j.dec.More() {
		at, tok, err := j.next()
		if err == nil {
			err = j.members(at, tok, desc, member)
		}
		if err != nil {
			return err
		}
	}
	_, _, err = j.next()
	return err
}

// members parses the object that starts with tok, and rejects duplicate names.
func (j *jsonReader) members(at int, tok json.Token, desc string, member func(at int, key string) error) error {
	if tok != json.Delim('{') {
		return j.errorAt(at, "%s must be an object", desc)
	}
	seen := map[string]bool{}
	for j.dec.More() {
		at, key, err := j.str("a name", "")
		if err != nil {
			return err
		}
		if seen[key] {
			return j.errorAt(at, "%s is written twice", quote(key))
		}
		seen[key] = true
		if err := member(at, key); err != nil {
			return err
		}
	}
	_, _, err := j.next()
	return err
}

// str parses one string. Its arguments are for the error message: a description of the expected
// value, and an optional list of valid choices.
func (j *jsonReader) str(desc, allowed string) (int, string, error) {
	at, tok, err := j.next()
	if err != nil {
		return at, "", err
	}
	s, ok := tok.(string)
	if !ok {
		return at, "", j.errorAt(at, "%s must be a string%s", desc, orAllowed(allowed))
	}
	return at, s, nil
}

// next returns the next token and its offset.
func (j *jsonReader) next() (int, json.Token, error) {
	before := int(j.dec.InputOffset())
	at := before + len(j.text[before:]) - len(strings.TrimLeft(j.text[before:], " \t\r\n,:"))
	if at == len(j.text) {
		return at, nil, j.errorAt(at, "the text ends too early")
	}
	tok, err := j.dec.Token()
	if r, _ := utf8.DecodeRuneInString(j.text[at:]); err != nil && strings.ContainsRune(otherQuotes, r) {
		return at, nil, j.errorAt(at, "%s", refusedText(j.text[at:]))
	}
	if err != nil {
		return at, nil, j.errorAt(at, "the text is not JSON: %s", err)
	}
	return at, tok, nil
}
