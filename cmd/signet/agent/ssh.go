package agent

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/crypto/ssh"
)

// These are the message types and flags of the ssh-agent protocol (draft-ietf-sshm-ssh-agent).
const (
	sshFailure           = 5
	sshRequestIdentities = 11
	sshIdentitiesAnswer  = 12
	sshSignRequest       = 13
	sshSignResponse      = 14
	sshExtension         = 27

	sshFlagSHA256 = 2
	sshFlagSHA512 = 4
)

// handleSSH handles the two requests that the agent supports. The server in x/crypto/ssh/agent would also parse the
// private keys that ssh-add sends, accept 16 MiB for each request, and write to the global logger.
func (a *Agent) handleSSH(ctx context.Context, request []byte) []byte {
	switch {
	case len(request) == 0, request[0] == sshExtension: // ssh tries an extension at every login
	case request[0] == sshRequestIdentities:
		response := binary.BigEndian.AppendUint32([]byte{sshIdentitiesAnswer}, uint32(len(a.keys)))
		for i, v := range a.offerAll(ctx) {
			blob := sshSigner(v).PublicKey().Marshal()
			response = append(response, ssh.Marshal(struct{ Key, Comment string }{string(blob), a.keys[i].label})...)
		}
		return response
	case request[0] == sshSignRequest:
		name, signature, err := a.signSSH(ctx, request[1:])
		if err == nil {
			return append([]byte{sshSignResponse}, ssh.Marshal(struct{ Blob []byte }{ssh.Marshal(signature)})...)
		}
		a.report("cannot sign with "+name, err)
	default:
		a.report("rejected an SSH request", errors.New("the agent can't add, remove, or lock keys"))
	}
	return []byte{sshFailure}
}

// offerAll is like offer for each key, with one timeout for all of them.
func (a *Agent) offerAll(ctx context.Context) (offered []*version) {
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	for _, k := range a.keys {
		offered = append(offered, a.offer(ctx, k))
	}
	return offered
}

// signSSH returns the name of the requested key, also if it fails.
func (a *Agent) signSSH(ctx context.Context, body []byte) (string, *ssh.Signature, error) {
	var request struct {
		Key, Data []byte
		Flags     uint32
	}
	if ssh.Unmarshal(body, &request) != nil {
		return "an SSH key", nil, errors.New("the request is malformed")
	}
	k, signer := a.findSSH(request.Key)
	if k == nil { // sshd never lists the keys, so it can ask for a version that the agent hasn't read yet
		a.offerAll(ctx)
		k, signer = a.findSSH(request.Key)
	}
	if k == nil {
		return "an SSH key", nil, errors.New("the agent doesn't serve this key; list its keys with: ssh-add -L")
	}
	if unknown := request.Flags &^ (sshFlagSHA256 | sshFlagSHA512); unknown != 0 {
		return k.String(), nil, fmt.Errorf("the tool sent the unsupported flags %#x", unknown)
	}

	algorithm := signer.PublicKey().Type()
	switch {
	case algorithm != ssh.KeyAlgoRSA:
	case request.Flags&sshFlagSHA256 != 0:
		algorithm = ssh.KeyAlgoRSASHA256
	case request.Flags&sshFlagSHA512 != 0:
		algorithm = ssh.KeyAlgoRSASHA512
	default:
		return k.String(), nil, errors.New("the tool asked for ssh-rsa, which uses SHA-1; allow rsa-sha2-512 instead")
	}
	signature, err := signer.SignWithAlgorithm(nil, request.Data, algorithm)
	return k.String(), signature, err
}

func (a *Agent) findSSH(blob []byte) (*key, ssh.AlgorithmSigner) {
	parsed, _ := ssh.ParsePublicKey(blob)
	if certificate, ok := parsed.(*ssh.Certificate); ok {
		blob = certificate.Key.Marshal()
	}
	for _, k := range a.keys {
		for _, v := range k.view.Load().versions {
			if signer := sshSigner(v); bytes.Equal(signer.PublicKey().Marshal(), blob) {
				return k, signer
			}
		}
	}
	return nil, nil
}

func sshSigner(v *version) ssh.AlgorithmSigner {
	signer, _ := ssh.NewSignerFromSigner(v) // SSH supports every type of key that objectsOf accepts
	return signer.(ssh.AlgorithmSigner)
}
