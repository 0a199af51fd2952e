package barrier

import "encoding/binary"

// Name identifies an encrypted value. The Name is authenticated as associated data, along with the
// cluster ID and key version. It is not part of the ciphertext, so the caller of Open must supply
// it again.
type Name struct {
	Kind    string // type of object, such as "command" or "key-version"; required
	Name    string // object name; may be empty if Kind alone identifies the object
	Version uint64 // object version; 0 if unversioned
}

// Domain separation strings, one for each use of a barrier key.
const (
	domainSealing = "signet barrier sealing key v1"
	domainValue   = "signet barrier value v1"
	domainStream  = "signet barrier stream v1"
	domainMAC     = "signet barrier mac v1"
	domainDerive  = "signet barrier derive v1"
	domainStore   = "signet barrier term store v1"
)

// binding encodes a sequence of fields as associated data or HKDF info. Different fields never give
// the same bytes: strings carry their length, numbers have a fixed width, and each domain has a
// fixed sequence of fields. Joining with a separator would not distinguish ("a/b", "c") from ("a",
// "b/c").
type binding []byte

func bind(domain string) binding { return make(binding, 0, bindingCapacity).text(domain) }

// bindingCapacity is enough bytes to build most bindings in one allocation. It fits a domain, a
// cluster ID, a kind and a key name with their lengths.
const bindingCapacity = 192

func (b binding) text(s string) binding {
	return append(binary.BigEndian.AppendUint64(b, uint64(len(s))), s...)
}

func (b binding) number(n uint64) binding { return binary.BigEndian.AppendUint64(b, n) }

func (b binding) name(n Name) binding {
	return b.text(n.Kind).text(n.Name).number(n.Version)
}
