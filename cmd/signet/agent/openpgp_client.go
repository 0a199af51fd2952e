package agent

import (
	"context"
	"crypto"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

const (
	maxOpenPGPResponse = 1 << 20          // in bytes; a key has at most 16 certificates of 24 KiB
	openPGPTimeout     = 90 * time.Second // the agent gives up on the cluster sooner than this
)

// An OpenPGPClient uses one key of a running agent, without receiving the agent's token.
type OpenPGPClient struct {
	Socket string // the path of pkcs11.sock
	Source Source
	Key    string
}

// Certificates returns the key's OpenPGP certificates, which the agent reads from the cluster for each call.
func (c *OpenPGPClient) Certificates(ctx context.Context) (wire.OpenPGPData, error) {
	response, err := c.call(ctx, openPGPRequest{})
	return response.Certificates, err
}

// Sign signs a digest with a key version, as a [crypto.Signer] does.
func (c *OpenPGPClient) Sign(ctx context.Context, version int, digest []byte, hash crypto.Hash) ([]byte, error) {
	response, err := c.call(ctx, openPGPRequest{Version: version, Digest: digest, Hash: hash})
	return response.Signature, err
}

func (c *OpenPGPClient) call(ctx context.Context, request openPGPRequest) (response openPGPResponse, _ error) {
	request.Source = c.Source
	request.Key = c.Key
	body, err := json.Marshal(request)
	if err != nil {
		return response, err
	}

	body, err = c.exchange(ctx, slices.Concat([]byte(openPGPPrefix), body))
	if err != nil {
		return response, fmt.Errorf("the agent doesn't respond: %w", err)
	}
	if json.Unmarshal(body, &response) != nil {
		return response, errors.New("the agent's response has an unknown format; run the agent from the same release")
	}
	if response.Error != "" {
		return response, errors.New(response.Error)
	}
	return response, nil
}

func (c *OpenPGPClient) exchange(ctx context.Context, request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, openPGPTimeout)
	defer cancel()

	conn, err := new(net.Dialer).DialContext(ctx, "unix", c.Socket)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })

	if _, err := conn.Write(withLength(request)); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(conn, min(int64(size), maxOpenPGPResponse)))
}
