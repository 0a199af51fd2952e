package raftstore

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/signet-kms/signet/client/redact"
)

// Identity identifies a node to its peers. It holds no secrets.
type Identity struct {
	NodeID      string // the node's permanent name in the cluster
	Incarnation string // random ID of the data directory; it changes if the node is wiped, even if NodeID does not
	Public      []byte // TLS public key, as a DER SubjectPublicKeyInfo (RFC 5280, section 4.1)
}

// loadIdentity reads the node's identity files. It creates missing ones only if the directory has
// no raft log yet. Errors: ErrNodeID, ErrIdentity, file system errors.
func loadIdentity(d *dataDir, wantID string) (Identity, error) {
	hasLog, err := d.exists(logFile)
	if err != nil {
		return Identity{}, err
	}
	load := func(name string, make func() ([]byte, error)) ([]byte, error) {
		data, err := os.ReadFile(d.file(name))
		if !errors.Is(err, fs.ErrNotExist) {
			return data, err
		}
		if hasLog {
			return nil, fmt.Errorf("%w: %s is missing", ErrIdentity, d.file(name))
		}
		if data, err = make(); err != nil {
			return nil, err
		}
		return data, d.create(name, data)
	}

	keyPEM, err := load(nodeKeyFile, newNodeKeyPEM)
	if err != nil {
		return Identity{}, err
	}
	defer clear(keyPEM)
	key, err := parseNodeKey(keyPEM)
	if err != nil {
		return Identity{}, fmt.Errorf("%w: %s: %w", ErrIdentity, d.file(nodeKeyFile), err)
	}
	public, err := key.public()
	if err != nil {
		return Identity{}, err
	}
	incarnation, err := load(incarnationFile, func() ([]byte, error) { return line(rand.Text()), nil })
	if err != nil {
		return Identity{}, err
	}
	id, err := load(nodeIDFile, func() ([]byte, error) {
		if wantID != "" {
			return line(wantID), nil
		}
		return line("node-" + strings.ToLower(rand.Text()[:12])), nil
	})
	if err != nil {
		return Identity{}, err
	}
	i := Identity{NodeID: parseLine(id), Incarnation: parseLine(incarnation), Public: public}
	return i, i.check(d, wantID)
}

// check rejects a malformed id or incarnation, and a wantID that differs from the stored id.
func (i Identity) check(d *dataDir, wantID string) error {
	switch {
	case !validID(i.NodeID):
		return fmt.Errorf("%w: %s doesn't contain a valid node ID", ErrIdentity, d.file(nodeIDFile))
	case !validID(i.Incarnation):
		return fmt.Errorf("%w: %s doesn't contain a valid data directory ID", ErrIdentity, d.file(incarnationFile))
	case wantID != "" && wantID != i.NodeID:
		return fmt.Errorf("%w: node_id is %q, but the data directory %s belongs to %q: correct node_id, or use "+
			"another data directory",
			ErrNodeID, wantID, d.path, i.NodeID)
	}
	return nil
}

// line encodes a name as the contents of a one-line file. parseLine is the inverse, and returns ""
// for malformed contents.
func line(name string) []byte { return []byte(name + "\n") }

func parseLine(data []byte) string {
	name, rest, found := strings.Cut(string(data), "\n")
	if !found || rest != "" {
		return ""
	}
	return name
}

// nodeKey is the node's private TLS key. It is stored unencrypted in node.key, mode 0600, because a
// sealed node must be able to talk to its peers. The key stays in memory only if the node has a
// cluster port. Otherwise Open just validates it and derives the public key.
type nodeKey struct {
	redact.Secret
	key *ecdsa.PrivateKey
}

const nodeKeyPEMType = "PRIVATE KEY"

// newNodeKeyPEM generates a P-256 key and encodes it as PKCS #8 (RFC 5208) in PEM.
func newNodeKeyPEM() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	defer clear(der)
	return pem.EncodeToMemory(&pem.Block{Type: nodeKeyPEMType, Bytes: der}), nil
}

// parseNodeKey accepts only the format of newNodeKeyPEM. Its errors never quote the input.
func parseNodeKey(data []byte) (*nodeKey, error) {
	block, _ := pem.Decode(data)
	if block == nil || block.Type != nodeKeyPEMType || !bytes.Equal(pem.EncodeToMemory(block), data) {
		return nil, errors.New("the file must contain exactly one PEM block of type " + nodeKeyPEMType)
	}
	defer clear(block.Bytes)
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, errors.New("not a PKCS #8 private key")
	}
	key, ok := parsed.(*ecdsa.PrivateKey)
	if !ok || key.Curve != elliptic.P256() {
		return nil, errors.New("not an ECDSA key on P-256")
	}
	return &nodeKey{key: key}, nil
}

// nodeKey reads and parses node.key.
func (d *dataDir) nodeKey() (*nodeKey, error) {
	data, err := os.ReadFile(d.file(nodeKeyFile))
	if err != nil {
		return nil, err
	}
	defer clear(data)
	key, err := parseNodeKey(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrIdentity, d.file(nodeKeyFile), err)
	}
	return key, nil
}

// nodeCertificate pairs a DER certificate with the node's key, for use on the cluster port.
func (d *dataDir) nodeCertificate(der []byte) (*tls.Certificate, error) {
	key, err := d.nodeKey()
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key.key}, nil
}

// certificateRequest returns a certificate request (RFC 2986) signed with the node's key.
func (d *dataDir) certificateRequest(nodeID string) ([]byte, error) {
	key, err := d.nodeKey()
	if err != nil {
		return nil, err
	}
	return x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: nodeID}}, key.key)
}

func (k *nodeKey) public() ([]byte, error) { return x509.MarshalPKIXPublicKey(&k.key.PublicKey) }

// NodeIDOf returns the node id stored in a data directory, or "" if there is none. It does not lock
// the directory.
func NodeIDOf(dir string) (string, error) {
	data, err := os.ReadFile(filepath.Join(dir, nodeIDFile))
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return parseLine(data), err
}
