//go:build slow

package keys_test

import (
	"crypto"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestApprovalIsNeededOnEveryPath(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	n, input := k.Node, object{"input": fixture.Base64("a")}
	id := k.pending(object{"signatures": 2})
	k.ok(k.decide(k.ann, "approve", id))
	for _, token := range []string{k.root, k.job} {
		k.needsApproval(k.sign(token, "a"))
		k.needsApproval(n.Post("transit/sign/release/sha2-256", token, input))
		k.needsApproval(n.Post(k.path+"/csr", token, nil))
	}
	k.ok(k.decide(k.bob, "approve", id))
	k.badRequest(n.Post("transit/sign/release", k.job, object{"batch_input": []object{input}}))
	k.badRequest(k.signWith(k.job, "e30."+fixture.Base64URL(`{"sub":"a"}`), object{"audit_claims": []string{"sub"}}))
	k.wantFields(n.Post(k.path+"/csr", k.job, nil), map[string]string{"approval.id": id})
	input["signature"] = k.ok(k.sign(k.job, "a")).Text("data", "signature")
	if r := n.Must("transit/verify/release", input); r.At("data", "valid") != true {
		t.Errorf("the signature doesn't verify: %s", r)
	}
	k.needsApproval(k.sign(k.job, "b"))
	k.needsApproval(k.another("release2", "ed25519").sign(k.job, "a"))
}

func TestApprovalLeavesNoOtherUseOfAnRSAKey(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	n := k.Node
	n.Must("transit/keys/rsa", object{"type": "rsa-2048"})
	ciphertext := n.Must("transit/encrypt/rsa", object{"plaintext": "YQ=="}).Text("data", "ciphertext")
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	profile := object{"audience": []string{"a"}, "encrypt": object{"transit_key": "rsa", "alg": "RSA-OAEP-256", "enc": "A256GCM"}}
	n.Must("jwt/issuers/acme/profiles/p", profile)
	jwe := object{"token": n.Must("jwt/sign/acme/p", object{"sub": "a"}).Text("data", "token")}
	decrypts := func() bool { return n.Must("jwt/decrypt/acme", jwe).At("data", "active") == true }
	if !decrypts() {
		t.Fatal("the key doesn't decrypt a JWT without a rule")
	}

	k = k.another("rsa", "rsa-2048")
	k.approved(object{"signatures": 1})
	for _, operation := range []string{"encrypt", "decrypt", "rewrap", "datakey/wrapped"} {
		k.badRequest(n.Post("transit/"+operation+"/rsa", k.root, object{"plaintext": "YQ==", "ciphertext": ciphertext}))
	}
	k.badRequest(n.Post("jwt/issuers/acme/profiles/q", k.root, profile))
	k.badRequest(n.Post("jwt/sign/acme/p", k.root, object{"sub": "a"}))
	if decrypts() {
		t.Error("the key still decrypts a JWT")
	}
	k.badRequest(k.signWith(k.job, "a", object{"prehashed": true, "hash_algorithm": "none", "signature_algorithm": "pkcs1v15"}))
	k.badRequest(k.signWith(k.job, "too short", object{"prehashed": true}))
	// The rejected requests used nothing up, and the padding doesn't change what is signed.
	k.ok(k.sign(k.job, "b"))
	k.ok(k.signWith(k.job, "b", object{"signature_algorithm": "pkcs1v15"}))
}

func TestApprovalCoversOnlyListedDigests(t *testing.T) {
	t.Parallel()
	first := ruledKeyOnNewNode(t)
	short, long := string(fixture.DigestOf(crypto.SHA256, []byte("file"))), sha512.Sum512([]byte("file"))
	longName := fmt.Sprintf("sha2-512:%x", long)
	for _, typ := range []string{"ecdsa-p256", "ed25519", "ml-dsa-44"} {
		k := first.another(typ, typ)
		id := k.approved(object{"digests": fmt.Sprintf("%X", short)})
		k.wantFields(k.sign(k.job, "file"), map[string]string{
			"approval.id": id, "approval.digest": sha256Of("file"), "approval.reason": "release 1.2",
			"approval.requester": "job", "approval.requester_mount": "people", "metadata.run": "1",
			"approval.approvers": "ann, bob", "approval.approver_mount": "people", "approval.required": "2",
		})
		k.needsApproval(k.sign(k.job, "other"))
		k.needsApproval(k.sign(k.job, short))
		if typ == "ml-dsa-44" {
			k.badRequest(k.ask(k.job, object{"digests": longName}))
			continue
		}
		if typ == "ecdsa-p256" {
			k.ok(k.signWith(k.job, short, object{"prehashed": true}))
			k.needsApproval(k.signWith(k.job, short, object{"prehashed": true, "hash_algorithm": "sha3-256"}))
		}
		// An approved file whose content is the digest of another file must not be signed as that digest.
		prehashed := object{"prehashed": true, "hash_algorithm": "sha2-512"}
		k.approved(object{"digests": sha256Of(string(long[:]))})
		k.needsApproval(k.signWith(k.job, string(long[:]), prehashed))
		k.approved(object{"digests": fmt.Sprintf("SHA512:%x", long)})
		k.wantFields(k.signWith(k.job, string(long[:]), prehashed), map[string]string{"approval.digest": longName})
	}
	first.wantFields(first.ask(first.job, object{"digests": []string{longName, sha256Of("a"), longName}}), map[string]string{
		"approval.digests": longName + ", " + sha256Of("a"), "approval.eligible": "ann, bob, cy",
		"approval.requester": "job", "approval.reason": "release 1.2", "metadata.run": "1",
	})
}

func TestApprovalEnds(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	for state, end := range map[string]func(id string) apitest.Reply{
		"canceled": func(id string) apitest.Reply { return k.decide(k.job, "cancel", id) },
		"denied":   func(id string) apitest.Reply { return k.decide(k.Login("cy"), "deny", id) },
		"voided":   func(string) apitest.Reply { return k.setRule(object{"max_signatures": 9}) },
	} {
		pending, approved := k.pending(object{"signatures": 2}), k.approved(object{"signatures": 2})
		k.ok(k.sign(k.job, "a"))
		for _, id := range []string{pending, approved} {
			k.ok(end(id))
			k.ok(k.decide(k.root, "cancel", id))
			k.wantState(id, state)
			apitest.WantError(t, k.decide(k.ann, "approve", id), 400, string(wire.BadTransition))
		}
		k.needsApproval(k.sign(k.job, "a"))
		_, err := k.Node.Client(k.job).Transit("transit").AwaitApproval(t.Context(), k.name, pending)
		if !errors.Is(err, client.ErrNotApproved) {
			t.Errorf("waiting for a request that is %s: %v", state, err)
		}
	}

	k.approved(object{"signatures": 2})
	k.Node.Must(k.path+"/rotate", nil)
	k.needsApproval(k.sign(k.job, "a"))
	k.ok(k.signWith(k.job, "a", object{"key_version": 1}))
	for _, state := range []string{"suspended", "compromised"} {
		k.ok(fixture.SetVersionState(k.Node, k.name, 1, state))
		apitest.WantError(t, k.signWith(k.job, "a", object{"key_version": 1}), 400, string(wire.VersionState))
	}
}

func TestApprovalCountsConcurrentCallsOfASigner(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	transit := k.Node.Client(k.job).Transit("transit")
	request, err := transit.RequestApproval(t.Context(), k.name,
		wire.ApprovalRequest{Reason: wire.StringOf("a test"), Signatures: wire.IntOf(8)})
	apitest.NoError(t, err)
	signer, err := transit.Signer(t.Context(), k.name, client.SignerOptions{Timeout: time.Minute})
	apitest.NoError(t, err)
	var group sync.WaitGroup
	for _, token := range []string{k.ann, k.bob} {
		approver := k.Node.Client(token).Transit("transit")
		group.Go(func() {
			if _, err := approver.Approve(t.Context(), k.name, request.ID, ""); err != nil {
				t.Error(err)
				k.decide(k.job, "cancel", request.ID)
			}
		})
	}
	_, err = transit.AwaitApproval(t.Context(), k.name, request.ID)
	group.Wait()
	apitest.NoError(t, err)

	var signed atomic.Int32
	for i := range 16 {
		group.Go(func() {
			for range 3 { // retries are free
				_, err := signer.Sign(nil, []byte{byte(i)}, crypto.Hash(0))
				if err == nil {
					signed.Add(1)
				} else if e, ok := errors.AsType[*client.Error](err); !ok || e.Code != wire.ApprovalRequired {
					t.Error(err)
				}
			}
		})
	}
	group.Wait()
	if used := apitest.Number(t, k.read(request.ID), "data", "signatures_used"); used != 8 || signed.Load() != 3*8 {
		t.Errorf("%d calls signed, and %d signatures are used", signed.Load(), used)
	}
	if got := fixture.Records(t, k.Node, func(r audit.Parsed) bool { return r.Code == "bad_request" }); len(got) != 0 {
		t.Errorf("the SDK sent %d batches", len(got))
	}
}

func TestApprovalRequestsAreValidated(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	for field, requests := range map[string][]object{
		"":            {{}, {"signatures": 0}, {"signatures": 1, "digests": sha256Of("a")}, {"signatures": 1, "remove_rule": true}},
		"signatures":  {{"signatures": -1}, {"signatures": 11}},
		"key_version": {{"remove_rule": true, "key_version": 1}},
		"rule":        {{"rule": k.Rule(nil)}},
		"required":    {{"rule": k.Rule(object{"required": 0})}},
		"digests": {
			{"digests": "abcd"}, {"digests": strings.Repeat("ab", 64)}, {"digests": "sha1:" + strings.Repeat("ab", 20)},
			{"digests": "none:"}, {"digests": strings.Fields(strings.Repeat(sha256Of("a")+" ", 11))},
			{"digests": sha256Of("a") + " " + sha256Of("b")}, {"digests": []string{sha256Of("a") + "  a\n" + sha256Of("b")}},
		},
		"reason": {
			{"signatures": 1, "reason": " "}, {"signatures": 1, "reason": "a\nb"}, {"signatures": 1, "reason": "a\u202eb"},
			{"signatures": 1, "reason": k.job}, {"signatures": 1, "reason": strings.Repeat("x", 257)},
		},
	} {
		for _, request := range requests {
			if r := k.badRequest(k.ask(k.job, request)); r.Text("field") != field {
				t.Errorf("%v: %s", request, r)
			}
		}
	}
	k.Node.Must("transit/keys/plain", object{"type": "ed25519"})
	k.badRequest(k.Node.Post("transit/keys/plain/approvals", k.job, object{"reason": "a", "signatures": 1}))
	id := k.pending(object{"signatures": 1})
	k.badRequest(k.Node.Post(k.path+"/approvals/"+id+"/deny", k.ann, object{"comment": "\x1b[2J"}))
	apitest.WantError(t, k.another("other", "ed25519").decide(k.ann, "approve", id), 404, "not_found")
}

func TestApprovalAcceptsPastedText(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	a, b := sha256.Sum256([]byte("a")), sha256.Sum256([]byte("b"))
	sums := fmt.Sprintf("%x  C:/my files/a\r\n%x *b\n", a, b)
	id := k.approved(object{"digests": sums, "reason": " release 1.2\n"})
	k.ok(k.sign(k.job, "a"))
	k.wantFields(k.sign(k.job, "b"), map[string]string{"approval.reason": "release 1.2"})
	k.wantFields(k.Node.Post(k.path+"/approvals/"+id+"/deny", k.ann, object{"comment": "too late\r\n"}),
		map[string]string{"approval.comment": "too late"})
}

func TestApprovalListsFollowPolicies(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	k.ok(k.decide(k.job, "cancel", k.pending(object{"signatures": 1})))
	open := k.pending(object{"signatures": 1})
	k.another("hidden", "ed25519").pending(object{"signatures": 1})
	k.Node.Policy("lists", `
		path "sys/approvals" { capabilities = ["read"] }
		path "transit/keys/release/approvals" { capabilities = ["read"] }`)
	c := k.Node.Client(k.Node.NewToken("lists"))
	all, err := c.Sys().OpenApprovals(t.Context())
	if err != nil || len(all.Requests) != 1 || all.Requests[0].ID != open || all.Requests[0].Requester.Claims["run"] != "1" {
		t.Errorf("the open requests are %+v: %v", all, err)
	}
	ofKey, err := c.Transit("transit").ListApprovals(t.Context(), k.name)
	if err != nil || len(ofKey.Requests) != 2 || ofKey.Requests[1].EndedBy.Name != "job" {
		t.Errorf("the key's requests are %+v: %v", ofKey, err)
	}
	inventory, err := k.Node.Client(k.root).Sys().AuditInventory(t.Context())
	if err != nil || inventory.Keys[0].ApprovalRule == nil {
		t.Errorf("the inventory has the keys %+v: %v", inventory.Keys, err)
	}
}
