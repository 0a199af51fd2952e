package kms

import (
	"errors"
	"testing"
)

// A request without sudo does not shorten a grace period that was lengthened after it began.
func TestALongerGracePeriodIsNotUndone(t *testing.T) {
	n := newNode(t)
	const path = "transit/config/keys"
	if err := n.WritePolicy(t.Context(), n.rootCall("sys/policies/acl/p"), "p", `path "transit/*" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	token, _ := n.token(TokenRequest{Policies: []string{"p"}})
	late := n.call(token, "POST", path)
	if _, err := n.ConfigKeys(t.Context(), n.rootCall(path), "transit", KeysConfigRequest{Grace: new(MaxGrace)}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.ConfigKeys(t.Context(), late, "transit", KeysConfigRequest{Grace: new(DefaultGrace)}); !errors.Is(err, ErrPermissionDenied) {
		t.Errorf("shortened without sudo: %v", err)
	}
}
