package kms

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// Each request looks at all parents of its token, so a chain of them has an end; an orphan
// begins a new one.
func TestAChainOfTokensHasAnEnd(t *testing.T) {
	n := newNode(t)
	token := n.root
	made := 0
	for ; made < 2*maxGenerations; made++ {
		next, _, err := n.CreateToken(t.Context(), n.call(token, "POST", "auth/token/create"), TokenRequest{})
		if errors.Is(err, ErrBadRequest) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		token = next.Reveal()
	}
	if made != maxGenerations-1 {
		t.Errorf("%d tokens below root, one below the other, want %d", made, maxGenerations-1)
	}
	if _, _, err := n.CreateToken(t.Context(), n.call(token, "POST", "auth/token/create-orphan"), TokenRequest{Orphan: true, OrphanPath: true}); err != nil {
		t.Errorf("an orphan: %v", err)
	}
}

// Texts that anybody asks about are short; who may write policies has long ones parsed.
func TestLongPolicyTextsAreForThoseWhoWriteThem(t *testing.T) {
	n := newNode(t)
	text := strings.Repeat(`path "secret/data/team" { capabilities = ["read"] }`+"\n", 400)
	if len(text) < 2*maxCheckedText {
		t.Fatal("the text is short")
	}
	call := func(rule string) *Call {
		acl, err := policy.Parse("p", rule)
		if err != nil {
			t.Fatal(err)
		}
		c := n.rootCall("sys/policies/check")
		c.Caller.Root, c.Caller.ACL = false, policy.Compile(acl)
		return c
	}
	const asks, writes = `path "sys/policies/check" { capabilities = ["update"] }` + "\n", `path "sys/policies/acl/*" { capabilities = ["update"] }`
	if _, err := n.CheckPolicyText(call(asks), text); !errors.Is(err, ErrBadRequest) {
		t.Errorf("a long text of anybody: %v", err)
	}
	if _, err := n.CheckPolicyText(call(asks), text[:len(text)/4]); err != nil {
		t.Errorf("a short text of anybody: %v", err)
	}
	if rules, err := n.CheckPolicyText(call(asks+writes), text); err != nil || rules == 0 {
		t.Errorf("a long text of one who writes policies: %d, %v", rules, err)
	}
}

// What a member says of its API goes to all, so it is looked at.
func TestTheAPIAddressOfAMemberIsOne(t *testing.T) {
	n := newNode(t)
	own := n.store.Identity().NodeID
	for address, good := range map[string]bool{
		"https://10.0.0.1:8200": true, "": true, "call me": false, "https://a:b@10.0.0.1": false, "https://" + strings.Repeat("a", 600): false,
	} {
		_, err := n.answerAnnounce(t.Context(), own, []byte(`{"cluster_addr":"10.0.0.1:8201","api_addr":"`+address+`"}`))
		if (err == nil) != good {
			t.Errorf("%.40q: %v", address, err)
		}
	}
}

// The API address of a node that joins is checked too.
func TestTheAPIAddressOfAJoiningNodeIsOne(t *testing.T) {
	n := newNode(t)
	token := state.JoinToken{ID: "j", Hash: randomBytes(32), NodeID: "n2", Suffrage: "voter", Expire: time.Now().Add(time.Hour).UnixNano()}
	if _, err := n.propose(t.Context(), randomBytes(16), &state.CreateJoinToken{Token: token}); err != nil {
		t.Fatal(err)
	}
	req := &AdmitRequest{TokenID: "j", NodeID: "n2", Incarnation: "first", Address: "127.0.0.1:8201", APIAddress: "call me"}
	req.Proof = req.proof(token.Hash)
	if _, _, err := n.checkAdmit(n.stranger("127.0.0.1"), req); !errors.Is(err, ErrBadRequest) || !strings.Contains(err.Error(), "api_addr") {
		t.Errorf("an api_addr that is no URL: %v", err)
	}
}
