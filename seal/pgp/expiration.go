package pgp

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// Expires returns when the first verifier stops accepting k, which is the primary key or a subkey. It returns the zero
// time if none does.
//
// Verifiers look for the primary key's date in different places. go-crypto reads the primary user ID. Sequoia and
// OpenPGP.js also read the direct-key signature. gpg prefers that signature, and otherwise reads the newest user ID or
// photo ID that has a date.
func (c *Certificate) Expires(k openpgp.Key) time.Time {
	var first time.Time
	limit := func(start time.Time, seconds *uint32) {
		if seconds == nil || *seconds == 0 {
			return
		}
		if end := start.Add(time.Duration(*seconds) * time.Second); first.IsZero() || end.Before(first) {
			first = end.UTC()
		}
	}

	primary, _ := c.PrimarySelfSignature()
	for _, sig := range append(c.signaturesWithDateForGPG(), primary) {
		limit(c.PrimaryKey.CreationTime, sig.KeyLifetimeSecs)
	}
	limit(primary.CreationTime, primary.SigLifetimeSecs)
	limit(k.PublicKey.CreationTime, k.SelfSignature.KeyLifetimeSecs)
	limit(k.SelfSignature.CreationTime, k.SelfSignature.SigLifetimeSecs)
	return first
}

// signaturesWithDateForGPG returns the signature from which gpg takes the expiration date, or several that are tied.
func (c *Certificate) signaturesWithDateForGPG() []*packet.Signature {
	if direct := c.DirectSignature(); SetsExpiration(direct) {
		return []*packet.Signature{direct}
	}

	candidates := c.PhotoSignatures()
	for _, id := range c.Identities {
		if IsCertified(id) {
			candidates = append(candidates, id.SelfSignature)
		}
	}

	var newest []*packet.Signature
	for _, sig := range candidates {
		switch {
		case !SetsExpiration(sig):
		case len(newest) == 0 || sig.CreationTime.After(newest[0].CreationTime):
			newest = []*packet.Signature{sig}
		case sig.CreationTime.Equal(newest[0].CreationTime):
			newest = append(newest, sig)
		}
	}
	return newest
}

// SetsExpiration reports whether a self-signature, which may be nil, makes its key expire.
func SetsExpiration(sig *packet.Signature) bool {
	return sig != nil && sig.KeyLifetimeSecs != nil && *sig.KeyLifetimeSecs != 0
}

// IsCertified reports whether a user ID has a self-signature and no revocation.
func IsCertified(id *openpgp.Identity) bool {
	return id != nil && id.SelfSignature != nil && len(id.Revocations) == 0
}

// PrimaryIdentity returns the user ID that verifiers show. The library picks one at random if several have the same
// rank, so this method then picks the longest, as gpg does.
func (c *Certificate) PrimaryIdentity() *openpgp.Identity {
	best := c.Entity.PrimaryIdentity()
	if !IsCertified(best) {
		return best
	}

	marked := func(sig *packet.Signature) bool { return sig.IsPrimaryId != nil && *sig.IsPrimaryId }
	for _, id := range c.Identities {
		if !IsCertified(id) || marked(id.SelfSignature) != marked(best.SelfSignature) {
			continue
		}
		order := cmp.Or(
			id.SelfSignature.CreationTime.Compare(best.SelfSignature.CreationTime),
			cmp.Compare(len(id.Name), len(best.Name)),
			cmp.Compare(id.Name, best.Name),
		)
		if order > 0 {
			best = id
		}
	}
	return best
}

// PrimarySelfSignature returns the result of PrimaryIdentity, and its self-signature.
func (c *Certificate) PrimarySelfSignature() (*packet.Signature, *openpgp.Identity) {
	id := c.PrimaryIdentity()
	return id.SelfSignature, id
}

// DirectSignature returns the newest valid self-signature on the primary key itself (type 0x1F), or nil.
func (c *Certificate) DirectSignature() *packet.Signature {
	for _, key := range c.components(TagPublicKey) {
		for _, sig := range slices.Backward(key.signatures) {
			if sig.SigType == packet.SigTypeDirectSignature && c.PrimaryKey.VerifyDirectKeySignature(sig) == nil {
				return sig
			}
		}
	}
	return nil
}

// PhotoSignatures returns the newest valid self-signature on each photo ID, which may be its revocation.
func (c *Certificate) PhotoSignatures() (newest []*packet.Signature) {
	for _, photo := range c.components(TagAttribute) {
		for _, sig := range slices.Backward(photo.signatures) {
			if c.signsPhoto(sig, photo.contents) {
				newest = append(newest, sig)
				break
			}
		}
	}
	return newest
}

// signsPhoto verifies a signature on a user attribute (RFC 9580, section 5.2.4).
func (c *Certificate) signsPhoto(sig *packet.Signature, photo []byte) bool {
	h, err := sig.PrepareVerify()
	if err != nil || c.PrimaryKey.SerializeForHash(h) != nil {
		return false
	}
	h.Write(binary.BigEndian.AppendUint32([]byte{0xd1}, uint32(len(photo))))
	h.Write(photo)
	return c.PrimaryKey.VerifySignature(h, sig) == nil
}

// A component is a packet together with its self-signatures, which are unverified and sorted from oldest to newest.
type component struct {
	tag        uint8
	contents   []byte
	signatures []*packet.Signature
}

// components returns the packets of one type. The library discards direct-key signatures and photo IDs.
func (c *Certificate) components(tag uint8) []component {
	var all []component
	r := packet.NewOpaqueReader(bytes.NewReader(c.Binary))
	for p, err := r.Next(); err == nil; p, err = r.Next() {
		if p.Tag != TagSignature { // this includes the first packet
			all = append(all, component{tag: p.Tag, contents: p.Contents})
			continue
		}
		parsed, _ := p.Parse()
		if sig, ok := parsed.(*packet.Signature); ok && sig.CheckKeyIdOrFingerprint(c.PrimaryKey) {
			last := &all[len(all)-1]
			last.signatures = append(last.signatures, sig)
		}
	}

	all = slices.DeleteFunc(all, func(other component) bool { return other.tag != tag })
	byDate := func(a, b *packet.Signature) int { return a.CreationTime.Compare(b.CreationTime) }
	for _, found := range all {
		slices.SortStableFunc(found.signatures, byDate)
	}
	return all
}
