package devicetest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/kms/internal/device"
)

// A program is one run of the HSM's simulated program.
type program struct {
	net.Conn // the node's end

	hsm    *HSM
	socket net.Conn // the program's end
	exited chan struct{}
}

func (h *HSM) launch() (device.Program, error) {
	p := &program{hsm: h, exited: make(chan struct{})}
	p.Conn, p.socket = net.Pipe()
	go p.serve()
	return p, nil
}

func (p *program) Kill() { _ = p.socket.Close() }

func (p *program) Exited() <-chan struct{} { return p.exited }

func (p *program) Outcome() string { return "its program was killed by a signal" }

func (p *program) Messages() string { return "" }

func (p *program) serve() {
	defer close(p.exited)

	requests := json.NewDecoder(p.socket)
	for {
		var request device.Request
		if requests.Decode(&request) != nil {
			return
		}
		go func() {
			response := p.respond(request)
			response.ID = request.ID
			_ = json.NewEncoder(p.socket).Encode(response)
		}()
	}
}

func (p *program) respond(request device.Request) device.Response {
	h := p.hsm
	h.mu.Lock()
	h.requests[request.Op]++
	hook := map[string]func(){device.OpSign: h.onSign, device.OpList: h.onList}[request.Op]
	h.mu.Unlock()
	if hook != nil {
		hook()
	}

	h.mu.Lock()
	fault := h.fault
	revision := h.pinRevision
	k, found := h.keys[request.Key]
	h.mu.Unlock()

	switch {
	case fault == Down:
		return device.Response{Error: device.Unreachable, Message: "the token is not responding"}
	case request.Op == device.OpHello:
		return device.Response{Version: device.ProtocolVersion, Credential: strconv.Itoa(revision)}
	case request.Op == device.OpLogin && fault == WrongPIN:
		return device.Response{Error: device.WrongPIN, Message: "the PIN is wrong"}
	case request.Op == device.OpLogin, request.Op == device.OpProbe:
		return device.Response{}
	case request.Op == device.OpList:
		return h.list(request)
	case !found:
		return device.Response{Error: device.KeyNotFound, Message: "no private key has this label"}
	case request.Op == device.OpDescribe:
		return describe(k)
	}
	return p.sign(k, request, fault)
}

func (h *HSM) list(request device.Request) device.Response {
	const pageSize = 60

	var labels []string
	h.locked(func() { labels = slices.Sorted(maps.Keys(h.keys)) })
	labels = slices.DeleteFunc(labels, func(label string) bool {
		return label <= request.After || !strings.HasPrefix(label, request.Prefix)
	})
	return device.Response{Labels: labels[:min(len(labels), pageSize)], More: len(labels) > pageSize}
}

func describe(k key) device.Response {
	public, err := x509.MarshalPKIXPublicKey(k.Public())
	if err != nil {
		return device.Response{Error: device.KeyUnusable, Message: err.Error()}
	}
	return device.Response{Key: &device.Key{
		Public:           public,
		Local:            k.generated,
		AlwaysSensitive:  k.generated,
		NeverExtractable: k.generated,
		Manufacturer:     "Signet",
		Model:            "devicetest",
		Serial:           "1",
	}}
}

func (p *program) sign(k key, request device.Request, fault Fault) device.Response {
	switch fault {
	case Fail:
		return device.Response{Error: device.Failed, Message: "the token reports an error"}
	case LoseSession:
		return device.Response{Error: device.SessionLost, Message: "the session is no longer valid"}
	case Hang:
		<-p.exited
	case Crash:
		p.Kill()
	case OtherSalt:
		request.Salt++
	}

	hashes := map[string]crypto.Hash{
		"":         0, // for Ed25519
		"sha2-224": crypto.SHA224,
		"sha2-256": crypto.SHA256,
		"sha2-384": crypto.SHA384,
		"sha2-512": crypto.SHA512,
	}
	hash, supported := hashes[request.Hash]
	if !supported {
		return device.Response{Error: device.Unsupported, Message: "the token doesn't support this hash"}
	}

	if k.scheme != "" && (k.scheme != request.Scheme || k.hash != request.Hash) {
		return device.Response{Error: device.Unsupported, Message: "the key doesn't allow this kind of signature"}
	}

	var options crypto.SignerOpts = hash
	if request.Scheme == device.SchemePSS {
		options = &rsa.PSSOptions{Hash: hash, SaltLength: request.Salt}
	}
	signature, err := k.Sign(rand.Reader, request.Digest, options)
	if err != nil {
		return device.Response{Error: device.Failed, Message: err.Error()}
	}

	if fault == Corrupt {
		signature[len(signature)-1] ^= 1
	}
	return device.Response{Signature: signature}
}
