package jwt

import (
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// describeIssuer returns an issuer's settings and key versions, without key material.
func describeIssuer(i *IssuerView) wire.IssuerData {
	d := wire.IssuerData{
		Name: i.Name, Issuer: i.URL, Alg: i.Alg, KeyType: string(i.key.Type), AuthorizationEndpoint: i.AuthorizationEndpoint,
		JWKSMaxAge: secondsOf(i.MaxAge), Leeway: secondsOf(i.Leeway),
		Rotation:        wire.IssuerRotation{Period: secondsOf(i.Period), LeadTime: secondsOf(i.Lead)},
		DeletionAllowed: i.DeletionAllowed, CreationTime: timeOf(i.Created), LatestVersion: int(i.key.Latest),
		Versions: make([]wire.IssuerVersion, len(i.versions)), Revision: i.Revision, Documents: wire.DocumentsOf(i.Name),
	}
	for n, v := range i.versions {
		d.Versions[n] = wire.IssuerVersion{
			Version: int(v.Number), KID: v.KID, State: string(v.State), CreationTime: timeOf(v.Created), ActiveAt: timeOf(v.ActiveAt),
			ActivationTime: timeOf(v.Activated), SuspensionTime: timeOf(v.Suspended), RetirementTime: timeOf(v.Retired),
			RemoveAt: timeOf(v.RemoveAt), CompromiseTime: timeOf(v.Compromised), DestructionTime: timeOf(v.Destroyed),
			Imported: v.Imported,
		}
	}
	if !jose.Alg(i.Alg).Symmetric() { // only an asymmetric algorithm has public keys to publish
		d.JWKSURI = i.jwksURI()
	}
	if i.signer != nil {
		d.ActiveVersion = int(i.signer.Number)
	}
	return d
}

func describeProfile(p *issuerstate.Profile) (wire.ProfileData, error) {
	d := wire.ProfileData{Name: p.Name, Issuer: p.Issuer, CreationTime: timeOf(p.Created), UpdateTime: timeOf(p.Updated)}
	err := json.Unmarshal(p.Definition, &d.Profile)
	return d, err
}

func secondsOf(n int64) wire.Duration { return wire.DurationOf(time.Duration(n) * time.Second) }

// timeOf converts Unix nanoseconds to UTC, and 0 to the zero time.
func timeOf(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
