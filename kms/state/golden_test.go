package state

import (
	"bytes"
	"encoding/hex"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

var update = flag.Bool("update", false, "write the golden files that are missing")

// goldenCommands returns commands that cover every kind and field. Their encodings must never
// change, because the raft logs of deployed clusters contain them.
func goldenCommands() map[string]Command {
	tok := authstate.Token{Hash: hash("h"), Accessor: "acc", Parent: hash("p"), Policies: []string{"a", "default"}, Meta: map[string]string{"k": "v", "a": "b"},
		DisplayName: "token-x", Path: "auth/token/create", Created: 1, TTL: 3600, Renewed: 2, Expire: 3, Renewable: true}
	key := keystate.Key{Mount: testMount, Name: "web", Type: keystate.Ed25519, Latest: 1, MinAvailable: 1, MinDecryption: 1, MinEncryption: 1, DeletionAllowed: true, AutoRotate: 3600, Created: 5}
	v := keystate.KeyVersion{Mount: testMount, Name: "web", Number: 1, Type: keystate.Ed25519, State: keystate.Active, KID: "kid", Public: []byte{1, 2}, Sealed: []byte{3, 4}, Created: 6}
	imported := v
	imported.Imported = true
	former := imported
	former.FormerTTL = 86400
	g := genesis()
	g.Cluster.Dev = true
	g.Root = tok
	leveled := genesis()
	leveled.Level = 1
	standing := clusterstate.JoinToken{ID: "j1", Hash: hash("h"), Suffrage: "voter", Created: 1, Expire: clusterstate.NoExpiry, Nodes: []string{"a", "b"}, Admitted: []string{"inc"}}
	founded := genesis()
	founded.Level, founded.JoinToken, founded.CAKey = feature.StandingJoinTokens, &standing, stored.Secret("ca")
	acme, user := IssuerRef{Issuer: "acme", UUID: "u"}, grant.Ref{Subject: "user:1", Client: "shop"}
	terms := grant.Terms{Ref: user, Scope: "a b", Rights: []byte(`{"role":"clerk"}`)}
	withLogin := goldenIssuer()
	withLogin.AuthorizationEndpoint = "https://acme.example/login"
	withLogout := goldenIssuer()
	withLogout.EndSessionEndpoint = "https://acme.example/logout"
	return map[string]Command{
		"put-mount": &PutMount{Enable: true, Basis: stored.Basis{Sum: hash("b")}, Mount: mounts.Mount{UUID: "u", Path: "auth/ci/", Type: "approle", Description: "d", Accessor: "a",
			Grace: 1, Upsert: true, DefaultTTL: 2, MaxTTL: 3, TokenType: "batch", Reported: []byte("{}"), Enabled: 4, MovedFrom: "auth/cd/", MoveID: "m"}},
		"move-mount":   &MoveMount{UUID: "u", To: "b/", ID: "m", Fresh: &g.Mount, Basis: stored.Basis{Sum: hash("b")}},
		"delete-mount": &DeleteMount{UUID: "u", Grace: 1, IfUnprotected: true, Fresh: &g.Mount, Basis: stored.Basis{Sum: hash("b")}},
		"genesis":      g, "epoch": &clusterstate.Epoch{}, "tick": &clusterstate.Tick{},
		"set-roster": &clusterstate.SetMembership{Version: 7, CAKey: stored.Secret("ca"), JoinToken: "j1", Incarnation: "inc"}, "delete-join-token": &clusterstate.DeleteJoinToken{ID: "j1"},
		"create-join-token":  &clusterstate.CreateJoinToken{Token: clusterstate.JoinToken{ID: "j1", Hash: hash("h"), NodeID: "b", Suffrage: "voter", Created: 1, Expire: 2}},
		"genesis-join-token": founded, "create-join-token-standing": &clusterstate.CreateJoinToken{Token: standing},
		"set-roster-standing": &clusterstate.SetMembership{Version: 7, JoinToken: "j1", Incarnation: "inc", Node: "a", Dismissed: []string{"b"}},
		"set-cluster-level":   &SetClusterLevel{Level: 2, Version: 8}, "genesis-level": leveled,
		"set-autopilot":          &clusterstate.SetAutopilot{Config: clusterstate.Autopilot{Cleanup: true, DeadAfter: 1, LastContact: 2, MaxTrailing: 3, MinQuorum: 4, Stabilization: 5}},
		"create-join-token-made": &clusterstate.CreateJoinToken{Token: clusterstate.JoinToken{ID: "j1", Hash: hash("h"), NodeID: "b", Suffrage: "replica", Created: 1, Expire: 2, Maker: "root"}},
		"put-policy":             &authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t", Updated: 7}}, "delete-policy": &authstate.DeletePolicy{Name: "p"},
		"create-token": &authstate.CreateToken{Token: tok}, "renew-token": &authstate.RenewToken{Hash: hash("h"), Expire: 9}, "revoke-token": &authstate.RevokeToken{Hash: hash("h"), Orphan: true},
		"create-key": &keystate.CreateKey{Key: key, Version: v}, "rotate-key": &keystate.RotateKey{Version: v}, "delete-key": &keystate.DeleteKey{Mount: testMount, Name: "web"},
		"reserve-encryptions": &keystate.ReserveEncryptions{Mount: testMount, Name: "web", Number: 1, Count: 4096},
		"delete-key-later":    &keystate.DeleteKey{Mount: testMount, Name: "web", Grace: 604800000000000},
		"destroy-key":         &DestroyKey{Mount: testMount, Name: "web", Early: true}, "undelete-key": &keystate.UndeleteKey{Mount: testMount, Name: "web"},
		"trim-key":        &keystate.TrimKey{Mount: testMount, Name: "web", MinAvailable: 3},
		"create-hmac-key": &keystate.CreateKey{Key: keystate.Key{Mount: testMount, Name: "mac", Type: keystate.HMAC, KeySize: 64, Deleted: 11, DestroyAt: 12}, Version: v},
		"create-token-limited": &authstate.CreateToken{Token: authstate.Token{Hash: hash("h"), Accessor: "acc", Policies: []string{"a"}, Created: 1, Period: 60, ExplicitMax: 600, Uses: 3,
			Role: "ci", BoundCIDRs: []string{"10.0.0.0/8"}}},
		"use-token":         &authstate.UseToken{Hash: hash("h")},
		"delete-token-role": &authstate.DeleteTokenRole{Name: "ci"},
		"put-token-role": &authstate.PutTokenRole{Role: authstate.TokenRole{Name: "ci", Allowed: []string{"a"}, Disallowed: []string{"b"}, AllowedGlobs: []string{"c*"}, DisallowedGlobs: []string{"*d"},
			Orphan: true, NotRenewable: true, NoDefault: true, PathSuffix: "x", TTL: 1, MaxTTL: 2, ExplicitMax: 3, Period: 4, Uses: 5, BoundCIDRs: []string{"::1/128"}}},
		"put-token-role-based": &authstate.PutTokenRole{Role: authstate.TokenRole{Name: "ci"}, Basis: stored.Basis{Sum: hash("b")}},
		"renew-token-based":    &authstate.RenewToken{Hash: hash("h"), Expire: 9, Role: "web", Basis: stored.Basis{Sum: hash("b")}},
		"put-quota":            &authstate.PutQuota{Quota: authstate.Quota{Name: "q", Path: "transit/*", Per: authstate.QuotaPerToken, Rate: 2.5, Interval: 1000000000, Block: 5000000000}},
		"delete-quota":         &authstate.DeleteQuota{Name: "q"},
		"rotate-term":          &clusterstate.RotateTerm{Term: 2},
		"rotate-migrated-term": &clusterstate.RotateTerm{Term: 2, Seal: 3},
		"migrate-seal":         &clusterstate.MigrateSeal{Revision: 2, Term: 3},
		"config-rotation":      &clusterstate.ConfigRotation{Rotation: clusterstate.Rotation{Disabled: true, Interval: 1, Commands: 2}},
		"create-issuer":        &issuerstate.CreateIssuer{Issuer: goldenIssuer(), Key: key, Version: v},
		"config-issuer":        &issuerstate.ConfigIssuer{Name: "acme", JWKSURI: ptr("https://a/j"), MaxAge: ptr(int64(60)), Leeway: ptr(int64(30)), Lead: ptr(int64(120)), Period: ptr(int64(7200)), DeletionAllowed: ptr(true)},
		"delete-issuer":        &issuerstate.DeleteIssuer{Name: "acme", Grace: 604800000000000},
		"undelete-issuer":      &issuerstate.UndeleteIssuer{Name: "acme"},
		"put-profile":          &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "access", Definition: []byte("{}"), MaxTTL: 3600, MaxNBF: 60, Created: 1, Updated: 2}},
		"delete-profile":       &issuerstate.DeleteProfile{Issuer: "acme", Name: "access"},
		"rotate-issuer":        &issuerstate.RotateIssuer{Issuer: "acme", Version: v},
		"activate-issuer":      &issuerstate.ActivateIssuer{Issuer: "acme", Number: 2},
		"cancel-rotation":      &issuerstate.CancelRotation{Issuer: "acme"},
		"unpublish-version":    &issuerstate.UnpublishVersion{Issuer: "acme", Number: 1},
		"revoke-issued":        &issuerstate.RevokeIssued{Issuer: "acme", UUID: "u", Entries: []issuerstate.Revocation{{ID: hash("h")[:16], Exp: 1790000600}, {ID: bytesOf(revocation.ID(hash("i")[:16]).WithKind(revocation.KindSubject)), CutOff: true, Before: 1790000000}, {ID: bytesOf(revocation.ID(hash("j")[:16]).WithKind(revocation.KindApplication)), CutOff: true}}},
		"spend-issued":         &issuerstate.SpendIssued{Issuer: "acme", UUID: "u", ID: hash("h")[16:], Exp: 1790000600},
		"compromise-version":   &issuerstate.CompromiseVersion{Issuer: "acme", Number: 1, Next: &v},
		"create-key-of-states": &keystate.CreateKey{Key: keystate.Key{Mount: testMount, Name: "web", Type: keystate.Ed25519, Issuer: "acme", Signer: 3}, Version: keystate.KeyVersion{Mount: testMount, Name: "web", Number: 4, Type: keystate.Ed25519, State: keystate.Pending, ActiveAt: 1, Activated: 2, Suspended: 3, Retired: 4, RemoveAt: 5, Compromised: 6, Destroyed: 7}},
		"put-application": &authstate.PutApplication{Application: authstate.Application{Name: "web", Owner: "o", Description: "d", Policies: []string{"a"}, Metadata: map[string]string{"k": "v", "a": "b"},
			Created: 1, Updated: 2, Activated: 3, Blocked: 4, Reason: "r"}},
		"set-application-state": &authstate.SetApplicationState{Name: "web", Blocked: true, Reason: "r"}, "delete-application": &DeleteApplication{Name: "web"},
		"delete-application-dated": &DeleteApplication{Name: "web", Dated: 1790000005},
		"revoke-issued-dated":      &issuerstate.RevokeIssued{Issuer: "acme", UUID: "u", Entries: []issuerstate.Revocation{{ID: bytesOf(revocation.ID(hash("j")[:16]).WithKind(revocation.KindApplication)), CutOff: true}}, Dated: 1790000005},
		"put-approle": &authstate.PutAppRole{Role: authstate.AppRole{
			Name: "web", RoleID: "id", NoSecretID: true, SecretCIDRs: []string{"::1"}, SecretUses: 1, SecretTTL: 2,
			TokenSettings: authstate.TokenSettings{Application: "web", Policies: []string{"a"}, NoDefault: true, TTL: 3, MaxTTL: 4, ExplicitMax: 5, Period: 6, Uses: 7, TokenCIDRs: []string{"::2"}},
		}},
		"put-approle-typed": &authstate.PutAppRole{Role: authstate.AppRole{
			Name: "web", RoleID: "id",
			TokenSettings: authstate.TokenSettings{Policies: []string{"A"}, TokenType: "service"},
		}},
		"put-token-role-typed": &authstate.PutTokenRole{Role: authstate.TokenRole{Name: "ci", TokenType: "service"}},
		"delete-approle":       &authstate.DeleteAppRole{Name: "web"},
		"create-secret-id": &authstate.CreateSecretID{SecretID: authstate.SecretID{Role: "web", Hash: hash("s"), Accessor: "acc", Created: 1, Updated: 2, TTL: 3, Expire: 4, Uses: 5, Metadata: map[string]string{"k": "v"},
			CIDRs: []string{"::1"}, TokenCIDRs: []string{"::2"}}},
		"delete-secret-id":          &authstate.DeleteSecretID{Role: "web", Hash: hash("s")},
		"login-approle":             &authstate.LoginAppRole{Role: "web", RoleID: "id", Hash: hash("s"), Token: authstate.Token{Hash: hash("h"), Accessor: "acc", Application: "web"}},
		"login-batch":               &authstate.LoginBatch{Role: "web", RoleID: "id", Hash: hash("s"), Token: authstate.Token{Hash: hash("h"), Accessor: "acc", Application: "web"}},
		"stage-restore":             &clusterstate.StageRestore{ID: hash("r")[16:], Number: 1, Of: 2, Data: []byte("piece")},
		"commit-restore":            &CommitRestore{ID: hash("r")[16:], Sum: hash("s"), Caller: hash("h"), Force: true},
		"abort-restore":             &clusterstate.AbortRestore{ID: hash("r")[16:]},
		"enable-restored":           &EnableRestored{Mount: testMount, Name: "web"},
		"use-secret-id":             &authstate.UseSecretID{Role: "web", RoleID: "id", Hash: hash("s")},
		"set-version-state":         &SetVersionState{Mount: testMount, Name: "web", Issuer: "acme", Number: 3, State: keystate.Suspended},
		"activate-version-early":    &keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 3, Early: true},
		"rotate-key-jwt-kid":        &keystate.RotateKey{Version: keystate.KeyVersion{Name: "web", Number: 3, JWTKID: "2024"}},
		"rotate-key-secret-sum":     &keystate.RotateKey{Version: keystate.KeyVersion{Name: "web", Number: 3, SecretSum: []byte{1}}},
		"amend-version-jwt-kid":     &keystate.AmendVersion{Name: "web", Number: 1, Public: []byte{1}, JWTKID: "2024"},
		"config-key-public-jwks":    &keystate.ConfigKey{Mount: testMount, Name: "web", PublicJWKS: ptr(true)},
		"config-key-latest-signs":   &keystate.ConfigKey{Mount: testMount, Name: "web", LatestIsSigning: ptr(true)},
		"rotate-key-no-lead":        &keystate.RotateKey{Version: keystate.KeyVersion{Mount: testMount, Name: "web", Number: 3}, NoLead: true},
		"set-version-state-replace": &SetVersionState{Mount: testMount, Name: "web", Number: 2, State: keystate.Compromised, Replace: true},
		"activate-version":          &keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 3},
		"put-wrapping-key":          &keystate.PutWrappingKey{Version: keystate.KeyVersion{Mount: testMount, Name: keystate.WrappingName, Number: 1, Type: keystate.RSA4096, State: keystate.Active, KID: "kid", Public: []byte{1, 2}, Sealed: []byte{3, 4}, Created: 6}},
		"import-key":                &keystate.CreateKey{Key: keystate.Key{Mount: testMount, Name: "web", Type: keystate.HMAC, KeySize: 64, Imported: true, ImportRotation: true}, Version: imported},
		"import-version":            &keystate.RotateKey{Version: imported, KeySize: 64},
		"import-issuer":             &issuerstate.RotateIssuer{Issuer: "acme", Version: imported, KeySize: 64},
		"create-issuer-former":      &issuerstate.CreateIssuer{Issuer: goldenIssuer(), Key: key, Version: former},
		"rotate-issuer-former":      &issuerstate.RotateIssuer{Issuer: "acme", Version: former, KeySize: 64},
		"config-key-labels":         &keystate.ConfigKey{Mount: testMount, Name: "web", Description: ptr("signs"), Owner: ptr(""), SetTags: true, Tags: map[string]string{"b": "1", "a": ""}},
		"config-key-lead":           &keystate.ConfigKey{Mount: testMount, Name: "web", Lead: ptr(int64(60))},
		"config-key":                &keystate.ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(1)), MinEncryption: ptr(uint32(2)), DeletionAllowed: ptr(true), AutoRotate: ptr(int64(3600))},
		"config-mount":              &ConfigMount{UUID: testMount, Grace: mounts.NoGrace},
		"reseal-keys":               &keystate.ResealKeys{Keys: []keystate.Resealed{{Mount: testMount, Name: "web", Number: 1, Old: []byte("sum"), New: []byte("sealed")}}},

		"put-client": &PutClient{acme, grant.Client{Issuer: "acme", Name: "shop", GrantTypes: []string{grant.RefreshToken}, Profiles: []string{"access"},
			RedirectURIs: []string{"https://shop.example/cb"}, AuthMethod: grant.SecretBasic, AppRole: "web", Created: 1, Updated: 2, EndedBefore: 3}},
		"delete-client": &DeleteClient{acme, "shop"},
		"add-consent":   &AddConsent{acme, grant.Consent{Terms: terms, Family: hash("f")[24:], Code: true, Refresh: true}},
		"replace-grant": &ReplaceGrant{acme, terms},
		"restore-key":   &keystate.RestoreKey{Backup: keyBackup("web", 2, 3), Force: true},
		"put-openpgp":   putOpenPGP(true),
		"amend-version": &keystate.AmendVersion{Mount: testMount, Name: "web", Number: 2, Public: []byte{1, 2}, Sealed: []byte{3, 4}, Certificates: [][]byte{{5}, {6}}},
		"set-rule":      setRule(2), "ask-to-sign": askToSign("a", "job"), "approve": approve("a"), "use-approval": useApproval("d"),
		"pin-rule":     setPinnedRule(),
		"ask-token":    askWithToken(),
		"vote-account": approveAs("ann", "ann's"),
		"use-listed":   useWithToken("first"),
		"cancel-ask":   &approval.Cancel{Ref: requestRef("a"), By: "job", Comment: "done"},
		"put-wrapped":  &PutWrapped{Entry: wrapped.Entry{Hash: hash("w"), Owner: "o", Path: "p", Created: 1, TTL: 2, Inner: "acc", Sealed: []byte{3}}, Replaces: hash("r")},
		"take-wrapped": &TakeWrapped{hash("w")}, "revoke-wrapped": &RevokeWrapped{TakeWrapped{hash("w")}},
		"put-wrapped-maker":    &PutWrapped{Entry: wrapped.Entry{Hash: hash("w"), Owner: "o", Maker: hash("m"), Path: "p", Created: 1, TTL: 2, Sealed: []byte{3}}},
		"revoke-path":          &RevokePath{Prefix: "auth/approle/login", ID: "i"},
		"revoke-wrapped-owner": &RevokeWrappedOwner{Owner: "o"},
		"put-quota-items":      &authstate.PutQuota{Quota: authstate.Quota{Name: "q", Per: authstate.QuotaPerToken, Rate: 1, Interval: 1, Items: true}},
		"turn-refresh":         &TurnRefresh{acme, grant.Turn{Ref: user, Family: hash("f")[24:], Generation: 7, Refresh: true}},
		"turn-refresh-vouched": &TurnRefresh{acme, grant.Turn{Ref: user, Family: hash("f")[24:], Generation: 7, Vouched: true}},
		"add-consent-sid":      &AddConsent{acme, grant.Consent{Terms: terms, Family: hash("f")[24:], SID: "phone"}},
		"put-client-dpop":      &PutClient{acme, grant.Client{Issuer: "acme", Name: "shop", AuthMethod: grant.NoSecret, DPoP: true}},
		"put-profile-openid":   &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "access", Definition: []byte("{}"), MaxTTL: 1, OpenID: true}},
		"create-issuer-login":  &issuerstate.CreateIssuer{Issuer: withLogin, Key: key, Version: v},
		"config-issuer-login":  &issuerstate.ConfigIssuer{Name: "acme", Authorization: ptr("https://acme.example/login")},
		"create-issuer-logout": &issuerstate.CreateIssuer{Issuer: withLogout, Key: key, Version: v},
		"config-issuer-logout": &issuerstate.ConfigIssuer{Name: "acme", EndSession: ptr("https://acme.example/logout")},
		"put-client-nonce":     &PutClient{acme, grant.Client{Issuer: "acme", Name: "shop", AuthMethod: grant.SecretBasic, NonceWithoutPKCE: true}},
		"revoke-issued-family": &issuerstate.RevokeIssued{Issuer: "acme", UUID: "u", Entries: []issuerstate.Revocation{
			{ID: bytesOf(revocation.ID(hash("i")[:16]).WithKind(revocation.KindSubject)), CutOff: true, Grant: hash("g")[16:], Family: hash("f")[24:]}}},

		"begin-tree": &auditstate.BeginTree{ID: "log", Node: "n1", Incarnation: "i", First: 5, Adopted: 9, Pruned: 4},
		"begin-next-tree": &auditstate.BeginTree{ID: "next", Node: "n1", Incarnation: "i", First: 12, Previous: "log",
			Finding: &auditstate.Problem{Kind: "cut", Seqs: auditstate.Seqs{From: 10, To: 11}, Detail: "d"}},
		"checkpoint": &auditstate.Checkpoint{Tree: "log", From: 1, Size: 2, Root: hash("r"), Proof: [][]byte{hash("p")}, Pruned: 5,
			ReadBack: []auditstate.Seqs{{From: 6, To: 6}}},
		"add-findings": &auditstate.AddFindings{Tree: "log", Problems: []auditstate.Problem{{Kind: "changed", Seqs: auditstate.Seqs{From: 6, To: 7}, Detail: "d"}}},
		"acknowledge":  &auditstate.Acknowledge{Numbers: []uint64{1, 2}, By: "root", Reason: "r"},

		"add-repairs": &auditstate.AddFindings{Tree: "log", Repairs: []auditstate.Repaired{{Finding: 1, Seqs: []auditstate.Seqs{{From: 6, To: 7}}}}},

		"put-foreign":            putForeign("corp", "corp:", "https://idp.example"),
		"register-version":       &issuerstate.RegisterVersion{Issuer: "acme", Number: 2, KID: ptr("K2"), Iss: ptr(""), Certificates: [][]byte{{1}}},
		"create-outbound-issuer": createOutbound("apple", "TEAM"),
		"rotate-issuer-alg":      &issuerstate.RotateIssuer{Issuer: "acme", Version: rsaVersion("acme", 2, "RS256")},
		"delete-foreign":         &issuerstate.DeleteForeign{Name: "corp"},

		"put-external-config-issuers":      configWithPairIssuer(),
		"put-external-role-audience-claim": roleWithAudienceClaim(),
		"put-foreign-audience-claim":       foreignWithAudienceClaim(),

		"put-token-role-alias": &authstate.PutTokenRole{Role: authstate.TokenRole{Name: "ci", AliasMetadata: tok.Meta}},
		"put-external-role-ocsp": &authstate.PutExternalRole{Role: authstate.ExternalRole{
			Name: "ci/web", TokenSettings: authstate.TokenSettings{AliasMetadata: tok.Meta},
			Cert: &authstate.CertRule{OCSP: &authstate.OCSPSettings{
				CA: "c", Servers: []string{"s"}, FailOpen: true, QueryAll: true, MaxRetries: 1, MaxAge: 2,
			}},
		}},

		"create-key-device":        keyFrom(inDevice("k", 1, "a")),
		"create-issuer-device":     issuerFrom(inDevice("acme", 1, "a")),
		"rotate-key-device":        &keystate.RotateKey{Version: inDevice("k", 2, "b"), Approval: "id"},
		"rotate-issuer-device":     rotateIssuerTo(inDevice("acme", 2, "b")),
		"create-approval-next-kid": askToAdopt("id", "b"),

		"put-jwks-pair-no-ca":    configWithPair(true),
		"put-external-config":    externalConfig("https://ci.example"),
		"put-external-role":      externalRole("main", 60),
		"narrow-external-config": &authstate.PutExternalConfig{Config: externalConfig("b").Config, EndUnproven: true},
		"narrow-external-role":   &authstate.PutExternalRole{Role: externalRole("other", 60).Role, EndUnproven: true},
		"delete-external-role":   &authstate.DeleteExternalRole{Name: "ci/deploy"},
		"login-external": &authstate.LoginExternal{Role: "ci/deploy", RoleIndex: 1, ConfigIndex: 2, Batch: true,
			Token: authstate.Token{Hash: hash("t"), Accessor: "a"}, Proof: stored.Secret("p")},
	}
}

func goldenIssuer() issuerstate.Issuer {
	return issuerstate.Issuer{
		Name: "acme", UUID: "u", Mount: testMount, URL: "https://acme.example", Alg: "ES256", JWKSURI: "https://acme.example/j",
		MaxAge: 300, Leeway: 30, Lead: 600, Period: 2592000, DeletionAllowed: true, Created: 1, Deleted: 2, Revision: 3,
		Marks: keystate.Marks{TTL: 1, NotBefore: 2, Leeway: 3, MaxAge: 4}, MaxAgeBefore: 5, MaxAgeUntil: 6,
	}
}

// TestGoldenIdempotentCommand pins the encoding of a command with an idempotency key.
func TestGoldenIdempotentCommand(t *testing.T) {
	t.Parallel()
	golden(t, "once", &Numbered{
		Epoch: 3, Seq: 300, At: 1790000000000000000, Proposal: []byte("0123456789abcdef"), Command: &clusterstate.Tick{},
		Once: &dedup.Once{Caller: "acc", Key: hash("key"), Request: hash("request")},
	})
}

func golden(t *testing.T, name string, n *Numbered) {
	t.Helper()
	b, err := Encode(n)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join("testdata", "golden", name+".hex")
	if *update {
		if _, err := os.Stat(file); err != nil {
			if err := os.WriteFile(file, []byte(hex.EncodeToString(b)+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got := hex.EncodeToString(b); got != strings.TrimSpace(string(want)) {
		t.Errorf("%s: the encoding changed\n got %s\nwant %s", name, got, want)
	}
	raw, _ := hex.DecodeString(strings.TrimSpace(string(want)))
	if _, err := Decode(raw); err != nil {
		t.Errorf("%s: a log written by an earlier build does not open: %v", name, err)
	}
}

func TestGoldenCommands(t *testing.T) {
	t.Parallel()
	kinds := map[Kind]bool{}
	for name, c := range goldenCommands() {
		kinds[KindOf(c)] = true
		golden(t, name, &Numbered{Epoch: 3, Seq: 300, At: 1790000000000000000, Proposal: []byte("0123456789abcdef"), Command: c})
	}
	for k := KindGenesis; k < 1000; k++ {
		if _, known := newCommand(k); known && !kinds[k] {
			t.Errorf("command kind %d has no golden bytes: add an example to goldenCommands, and run this test with -update", k)
		}
	}
}

func FuzzDecodeCommand(f *testing.F) {
	for _, c := range goldenCommands() {
		b, err := Encode(&Numbered{Epoch: 1, Seq: 2, At: 3, Proposal: []byte("p"), Command: c})
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		n, err := Decode(b)
		if err != nil {
			return
		}
		again, err := Encode(n)
		if err != nil || !bytes.Equal(again, b) {
			t.Fatalf("the parsed input does not re-encode to the same bytes: %v", err)
		}
		_, _, _ = Apply(New(), 1, n)
	})
}
