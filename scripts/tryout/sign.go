package main

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// maxResponse limits a response body, in bytes.
const maxResponse = 64 << 10

// signature is the result of a sign request.
type signature struct {
	requestID string // ID under which the request appears in the audit log
	text      string // signature as the server returned it: vault:v<version>:<base64>
	der       []byte // signature in ASN.1 DER, for openssl
}

// sign sends one request, POST /v1/transit/sign/KEY. An empty input is legal.
func sign(addr, token, key string, input []byte) (signature, error) {
	body, err := json.Marshal(map[string][]byte{"input": append([]byte{}, input...)}) // the copy makes a nil input encode as "", not null
	if err != nil {
		return signature{}, err
	}
	status, response, err := send(http.MethodPost, addr, token, "v1/transit/sign/"+url.PathEscape(key), body)
	if err != nil {
		return signature{}, err
	}
	return parseResponse(status, response)
}

// send sends one request and returns the response, whatever its status.
func send(method, addr, token, path string, body []byte) (status int, response []byte, err error) {
	endpoint, err := url.JoinPath(addr, path)
	if err != nil {
		return 0, nil, fmt.Errorf("SIGNET_ADDR: %w", err)
	}
	req, err := http.NewRequest(method, endpoint, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("X-Vault-Token", token)
	req.Header.Set("Content-Type", "application/json")
	client := &http.Client{Timeout: time.Minute}
	resp, err := client.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	response, err = io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if err != nil {
		return 0, nil, fmt.Errorf("reading the response: %w", err)
	}
	return resp.StatusCode, response, nil
}

var errResponse = errors.New("the response is not from a Signet server")

func parseResponse(status int, body []byte) (signature, error) {
	var data struct {
		Signature string `json:"signature"`
	}
	requestID, err := parseEnvelope(status, body, &data)
	if err != nil {
		return signature{}, err
	}
	fields := strings.Split(data.Signature, ":")
	if len(fields) != 3 || fields[0] != "vault" {
		return signature{}, errResponse
	}
	der, err := base64.StdEncoding.Strict().DecodeString(fields[2])
	if err != nil || len(der) == 0 {
		return signature{}, fmt.Errorf("%w: the signature is not base64", errResponse)
	}
	return signature{requestID: requestID, text: data.Signature, der: der}, nil
}

// parseEnvelope decodes the "data" field of a successful response and returns the request ID.
func parseEnvelope(status int, body []byte, data any) (requestID string, err error) {
	var response struct {
		RequestID string          `json:"request_id"`
		Errors    []string        `json:"errors"`
		Data      json.RawMessage `json:"data"`
	}
	if err := json.Unmarshal(body, &response); err != nil {
		return "", fmt.Errorf("%w (status %d): %w", errResponse, status, err)
	}
	if status != http.StatusOK {
		return "", fmt.Errorf("the server rejected the request (status %d): %q", status, strings.Join(response.Errors, "; "))
	}
	if response.RequestID == "" || strings.ContainsAny(response.RequestID, " \n") || len(response.Data) == 0 {
		return "", errResponse
	}
	if err := json.Unmarshal(response.Data, data); err != nil {
		return "", fmt.Errorf("%w: %w", errResponse, err)
	}
	return response.RequestID, nil
}
