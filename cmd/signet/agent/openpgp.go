package agent

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// openPGPPrefix begins each request of an OpenPGPClient, and is followed by an openPGPRequest in JSON. These requests
// share the socket of the PKCS #11 module, whose protocol version is in the same position.
const openPGPPrefix = "PGP1"

// An openPGPRequest asks for a signature. Without a version, it asks for the key's certificates.
type openPGPRequest struct {
	Source  Source      `json:"source"`
	Key     string      `json:"key"`
	Version int         `json:"version,omitzero"`
	Digest  []byte      `json:"digest,omitzero"`
	Hash    crypto.Hash `json:"hash,omitzero"`
}

type openPGPResponse struct {
	Error        string           `json:"error,omitzero"`
	Certificates wire.OpenPGPData `json:"certificates,omitzero"`
	Signature    []byte           `json:"signature,omitzero"`
}

// A Source is a transit mount in a cluster. Keys with the same name in different sources are unrelated.
type Source struct {
	Addresses []string `json:"addresses"` // from SIGNET_ADDR; a client without any accepts the agent's cluster
	Mount     string   `json:"mount"`
}

func (s Source) hasAddress(wanted string) bool {
	addresses := s.Addresses
	if len(addresses) == 0 {
		addresses = []string{client.DefaultAddress}
	}
	return slices.ContainsFunc(addresses, func(address string) bool {
		return strings.TrimRight(address, "/") == strings.TrimRight(wanted, "/")
	})
}

// handleOpenPGP sends errors to the client instead of reporting them, because it may still sign with its own login.
func (a *Agent) handleOpenPGP(ctx context.Context, body []byte) []byte {
	response, err := a.answerOpenPGP(ctx, body)
	if err != nil {
		response = openPGPResponse{Error: strings.ToValidUTF8(err.Error(), "?")}
	}

	encoded, _ := json.Marshal(response) // it contains only numbers, bytes, and valid text
	return encoded
}

func (a *Agent) answerOpenPGP(ctx context.Context, body []byte) (response openPGPResponse, err error) {
	var request openPGPRequest
	if len(body) > smallRequest || json.Unmarshal(body, &request, json.RejectUnknownMembers(true)) != nil {
		return response, errors.New("the request is malformed")
	}
	if err := a.checkServes(request); err != nil {
		return response, err
	}

	if request.Version == 0 {
		response.Certificates, err = a.transit.ReadOpenPGP(ctx, request.Key)
		return response, err
	}

	// The key's view may not have this version, because OpenPGP stays with the oldest one.
	signer, err := a.transit.Signer(ctx, request.Key, client.SignerOptions{Version: request.Version})
	if err != nil {
		return response, err
	}
	response.Signature, err = signer.SignContext(ctx, request.Digest, request.Hash)
	return response, err
}

// checkServes limits clients to the keys and versions of --key, even if the agent's login may use others.
func (a *Agent) checkServes(request openPGPRequest) error {
	addresses := request.Source.Addresses
	if len(addresses) > 0 && !slices.ContainsFunc(addresses, a.source.hasAddress) {
		return errors.New("the agent's SIGNET_ADDR differs from this command's")
	}
	if mount := strings.Trim(a.source.Mount, "/"); mount != strings.Trim(request.Source.Mount, "/") {
		return fmt.Errorf("the agent serves only keys on the mount %s", mount)
	}

	for _, k := range a.keys {
		anyVersion := k.Version == 0 || request.Version == 0
		pinnedVersion := request.Version == k.Version || request.Version == k.openPGPVersion
		if k.Name == request.Key && (anyVersion || pinnedVersion) {
			return nil
		}
	}
	return fmt.Errorf("the agent wasn't started with --key %s", Ref{Name: request.Key, Version: request.Version})
}

// pinOpenPGP keeps a key's OpenPGP version available if the key is pinned to another one.
func (a *Agent) pinOpenPGP(ctx context.Context, k *key) error {
	data, err := a.transit.ReadOpenPGP(ctx, k.Name)
	if response, ok := errors.AsType[*client.Error](err); ok && response.Code == wire.PermissionDenied {
		return nil // this login doesn't make OpenPGP signatures
	}
	if err != nil {
		return err
	}

	for _, certificate := range data.Certificates {
		signs := certificate.Version == data.SigningVersion && certificate.State == wire.StateActive
		if signs && certificate.Version != k.Version {
			k.openPGPVersion = certificate.Version
			a.report("warning", fmt.Errorf("%s signs with version %d for OpenPGP and version %d for other tools, "+
				"so each needs its own approval; to ask for only one, use --key %[1]s:VERSION",
				k.Name, k.openPGPVersion, k.Version))
		}
	}
	return nil
}
