package stored

import "github.com/signet-kms/signet/kms/state/internal/msgpack"

// readVersionState and readKeyType decode known values to this package's string constants.
// Allocating a string for each value would create garbage on every rotation, and cause cache misses
// when a key's versions are listed.

func readVersionState(r *msgpack.Reader) VersionState {
	b := r.TextView()
	switch string(b) {
	case string(Pending):
		return Pending
	case string(Active):
		return Active
	case string(Suspended):
		return Suspended
	case string(Retired):
		return Retired
	case string(Compromised):
		return Compromised
	case string(Destroyed):
		return Destroyed
	}
	return VersionState(b)
}

func readKeyType(r *msgpack.Reader) KeyType {
	b := r.TextView()
	switch string(b) {
	case string(ECDSAP256):
		return ECDSAP256
	case string(ECDSAP384):
		return ECDSAP384
	case string(ECDSAP521):
		return ECDSAP521
	case string(Ed25519):
		return Ed25519
	case string(RSA2048):
		return RSA2048
	case string(RSA3072):
		return RSA3072
	case string(RSA4096):
		return RSA4096
	case string(AES128GCM):
		return AES128GCM
	case string(AES256GCM):
		return AES256GCM
	case string(ChaCha20):
		return ChaCha20
	case string(XChaCha20):
		return XChaCha20
	case string(HMAC):
		return HMAC
	case string(MLDSA44):
		return MLDSA44
	case string(MLDSA65):
		return MLDSA65
	case string(MLDSA87):
		return MLDSA87
	}
	return KeyType(b)
}

// AppendTo appends v's canonical encoding to b without using reflection.
func (v *KeyVersion) AppendTo(b []byte) []byte {
	r := msgpack.NewMap(b)
	r.SignedIf('a', v.ActiveAt)
	r.SignedIf('b', v.Activated)
	r.Signed('c', v.Created)
	r.ListIf('e', v.Certificates)
	r.BytesIf('f', v.Fingerprint)
	r.SignedIf('h', v.Suspended)
	r.Text('i', v.KID)
	r.TrueIf('j', v.Imported)
	r.TextIf('k', v.LostKID)
	r.SignedIf('l', v.FormerTTL)
	r.Text('m', v.Mount)
	r.Text('n', v.Name)
	r.TextIf('o', string(v.Lost))
	r.Bytes('p', v.Public)
	r.SignedIf('r', v.Retired)
	r.Text('s', string(v.State))
	r.Text('t', string(v.Type))
	r.UnsignedIf('u', v.Encryptions)
	r.Unsigned('v', uint64(v.Number))
	r.SignedIf('w', v.RemoveAt)
	r.Bytes('x', v.Sealed)
	r.SignedIf('y', v.Compromised)
	r.SignedIf('z', v.Destroyed)
	return r.Done()
}

// Decode is the inverse of AppendTo. It reports failure through r.Bad.
func (v *KeyVersion) Decode(r *msgpack.Reader) {
	f := r.MapHeader()
	for name := r.Next(&f); name != 0; name = r.Next(&f) {
		switch name {
		case 'a':
			v.ActiveAt = r.SignedIf()
		case 'b':
			v.Activated = r.SignedIf()
		case 'c':
			v.Created = r.Signed()
		case 'e':
			v.Certificates = r.ListIf()
		case 'f':
			v.Fingerprint = r.BytesIf()
		case 'h':
			v.Suspended = r.SignedIf()
		case 'i':
			v.KID = r.Text()
		case 'j':
			v.Imported = r.TrueIf()
		case 'k':
			v.LostKID = r.TextIf()
		case 'l':
			v.FormerTTL = r.SignedIf()
		case 'm':
			v.Mount = r.Text()
		case 'n':
			v.Name = r.Text()
		case 'o':
			v.Lost = VersionState(r.TextIf())
		case 'p':
			v.Public = r.Bytes()
		case 'r':
			v.Retired = r.SignedIf()
		case 's':
			v.State = readVersionState(r)
		case 't':
			v.Type = readKeyType(r)
		case 'u':
			v.Encryptions = r.UnsignedIf()
		case 'v':
			v.Number = r.Unsigned32()
		case 'w':
			v.RemoveAt = r.SignedIf()
		case 'x':
			v.Sealed = r.Bytes()
		case 'y':
			v.Compromised = r.SignedIf()
		case 'z':
			v.Destroyed = r.SignedIf()
		default:
			r.Bad = true
		}
	}
	r.Require(f, "cimnpstvx")
}
