package main

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
)

// samples signs or encrypts with a key's newest version, and queues requests that verify or decrypt
// the results.
func (d *server) samples(k *key) error {
	text := b64(fmt.Sprintf("the text of %s, version %d", k.Name, k.Latest))
	if encrypts(k.Type) {
		if err := d.encrypt(k, map[string]any{"plaintext": text}); err != nil {
			return err
		}
		return d.encrypt(k, map[string]any{"plaintext": text, "associated_data": b64("of " + k.Name)})
	}
	for _, options := range signOptions(k.Type) {
		if err := d.sign(k, text, options); err != nil {
			return err
		}
	}
	return nil
}

func encrypts(typ string) bool {
	return strings.Contains(typ, "gcm") || strings.Contains(typ, "poly1305")
}

// signOptions returns the signature formats to sample for a key type. A few suffice, because the
// stored key is the same for all formats.
func signOptions(typ string) []map[string]any {
	switch {
	case strings.HasPrefix(typ, "ecdsa-"):
		return []map[string]any{{}, {"hash_algorithm": "sha2-384", "marshaling_algorithm": "jws"}}
	case strings.HasPrefix(typ, "rsa-"):
		return []map[string]any{
			{"signature_algorithm": "pss", "salt_length": "hash"},
			{"signature_algorithm": "pkcs1v15", "hash_algorithm": "sha2-512"},
		}
	}
	return []map[string]any{{}}
}

func (d *server) sign(k *key, input string, options map[string]any) error {
	body := map[string]any{"input": input}
	maps.Copy(body, options)
	signature, err := d.made("transit/sign/"+k.Name, body, "signature")
	if err != nil {
		return err
	}
	body["signature"] = signature
	d.queueRequest("transit/verify/"+k.Name, body)
	return nil
}

func (d *server) encrypt(k *key, body map[string]any) error {
	ciphertext, err := d.made("transit/encrypt/"+k.Name, body, "ciphertext")
	if err != nil {
		return err
	}
	question := map[string]any{"ciphertext": ciphertext}
	if aad, ok := body["associated_data"]; ok {
		question["associated_data"] = aad
	}
	d.queueRequest("transit/decrypt/"+k.Name, question)
	return nil
}

// made sends a POST and returns one string field of the response's data.
func (d *server) made(path string, body any, member string) (string, error) {
	return d.text(http.MethodPost, path, body, member)
}

// queueRequest queues a request whose response is recorded at the end of the scenario.
func (d *server) queueRequest(path string, body map[string]any) {
	d.m.Answers = append(d.m.Answers, answer{Method: http.MethodPost, Path: path, Body: body})
}

// queueFailure is like queueRequest, for a request that must fail with the given error code.
func (d *server) queueFailure(path string, body object, code string) {
	d.m.Answers = append(d.m.Answers, answer{Method: http.MethodPost, Path: path, Body: body, Code: code})
}

// recordResponses records all responses that later releases must reproduce.
func (d *server) recordResponses() error {
	kept := d.m.Answers
	d.m.Answers = nil
	for _, a := range kept {
		if err := d.recordResponse(a.Method, a.Path, a.Body); err != nil {
			return err
		}
		if got := d.m.Answers[len(d.m.Answers)-1]; a.Code != "" && got.Code != a.Code {
			return fmt.Errorf("%s %s: status %d %s, want %s", a.Method, a.Path, got.Status, got.Code, a.Code)
		}
	}
	paths := []string{"sys/policies/acl?list=true", "sys/policies/acl/signer", "sys/policies/acl/reader", "sys/policies/acl/nobody", "sys/policies/acl/late", "transit/keys?list=true"}
	for _, k := range d.m.Keys {
		paths = append(paths, "transit/keys/"+k.Name)
	}
	for _, k := range d.m.Destroyed {
		paths = append(paths, "transit/keys/"+k.Name)
	}
	for _, path := range append(paths, d.reads...) {
		if err := d.recordResponse(http.MethodGet, path, nil); err != nil {
			return err
		}
	}
	return nil
}
