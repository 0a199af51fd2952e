package main

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
)

// put sends a PUT to a path under /v1 and returns an error unless it succeeds.
func put(addr, token, path, body string) error {
	status, response, err := send(http.MethodPut, addr, token, "v1/"+path, []byte(body))
	if err != nil {
		return err
	}
	if status == http.StatusNoContent {
		return nil
	}
	_, err = parseEnvelope(status, response, &json.RawMessage{})
	return err
}

// issued is the result of a token request.
type issued struct {
	requestID string // ID under which the request appears in the audit log
	token     string // the JWT in compact serialization
}

// issue sends one request, POST /v1/jwt/sign/ISSUER/PROFILE.
func issue(addr, token, issuer, profile, subject, audience string) (issued, error) {
	body, err := json.Marshal(map[string]string{"sub": subject, "aud": audience})
	if err != nil {
		return issued{}, err
	}
	status, response, err := send(http.MethodPost, addr, token, "v1/jwt/sign/"+url.PathEscape(issuer)+"/"+url.PathEscape(profile), body)
	if err != nil {
		return issued{}, err
	}
	return parseIssued(status, response)
}

func parseIssued(status int, body []byte) (issued, error) {
	var data struct {
		Token string `json:"token"`
	}
	requestID, err := parseEnvelope(status, body, &data)
	if err != nil {
		return issued{}, err
	}
	if strings.Count(data.Token, ".") != 2 || strings.ContainsFunc(data.Token, notCompact) {
		return issued{}, errResponse
	}
	return issued{requestID, data.Token}, nil
}

// notCompact reports whether r is neither a base64url character nor a dot.
func notCompact(r rune) bool {
	switch {
	case 'A' <= r && r <= 'Z', 'a' <= r && r <= 'z', '0' <= r && r <= '9', r == '-', r == '_', r == '.':
		return false
	}
	return true
}
