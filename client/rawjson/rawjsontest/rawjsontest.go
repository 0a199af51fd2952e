// Package rawjsontest reads JSON with encoding/json, so that tests can compare what package rawjson
// reads with an independent parser.
package rawjsontest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// Member is an object member with its raw value.
type Member struct{ Name, Raw string }

// Members returns an object's top-level members in order. It rejects duplicate names at any depth.
func Members(text []byte) ([]Member, error) {
	if err := checkNoDuplicates(json.NewDecoder(bytes.NewReader(text))); err != nil {
		return nil, err
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	if tok, err := dec.Token(); err != nil || tok != json.Delim('{') {
		return nil, fmt.Errorf("no object: %v", err)
	}
	var list []Member
	for dec.More() {
		name, err := dec.Token()
		if err != nil {
			return nil, err
		}
		var raw json.RawMessage
		if err := dec.Decode(&raw); err != nil {
			return nil, err
		}
		list = append(list, Member{name.(string), string(raw)})
	}
	if _, err := dec.Token(); err != nil {
		return nil, err
	}
	if _, err := dec.Token(); err != io.EOF {
		return nil, fmt.Errorf("something stands behind")
	}
	return list, nil
}

// checkNoDuplicates walks one JSON value and rejects duplicate names.
func checkNoDuplicates(dec *json.Decoder) error {
	dec.UseNumber()
	tok, err := dec.Token()
	if err != nil {
		return err
	}
	delim, ok := tok.(json.Delim)
	if !ok {
		return nil
	}
	seen := map[string]bool{}
	for dec.More() {
		if delim == '{' {
			name, err := dec.Token()
			if err != nil {
				return err
			}
			if seen[name.(string)] {
				return fmt.Errorf("%q appears twice", name)
			}
			seen[name.(string)] = true
		}
		if err := checkNoDuplicates(dec); err != nil {
			return err
		}
	}
	_, err = dec.Token()
	return err
}

// Value decodes a JSON value, with numbers as they are written. It returns nil for invalid JSON.
func Value(raw string) any {
	dec := json.NewDecoder(strings.NewReader(raw))
	dec.UseNumber()
	var v any
	if dec.Decode(&v) != nil {
		return nil
	}
	return v
}

// Types returns a value of every JSON type, plus spellings on which parsers disagree.
func Types() map[string]string {
	return map[string]string{
		"string": `"x"`, "number": `1`, "true": `true`, "false": `false`, "null": `null`, "array": `["x"]`, "object": `{"x":1}`,
		"empty string": `""`, "empty array": `[]`, "empty object": `{}`, "array of null": `[null]`, "number as string": `"1"`, "negative": `-1`, "huge": `1e400`,
	}
}
