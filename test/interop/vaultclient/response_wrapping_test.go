package vaultclient

import (
	"net/http"
	"testing"
)

func TestResponseWrapping(t *testing.T) {
	t.Parallel()
	c := dev(t)
	wrapping := withToken(t, c, devToken)
	wrapping.SetWrappingLookupFunc(func(string, string) string { return "60s" })
	info := must[*secret](t)(wrapping.Auth().Token().Create(&tokenRequest{})).WrapInfo
	if info.TTL != 60 || info.CreationPath != "auth/token/create" || info.CreationTime.IsZero() {
		t.Errorf("wrap_info: %+v", info)
	}
	if got := must[*secret](t)(withToken(t, c, info.Token).Logical().Unwrap("")); got.Auth.Accessor != info.WrappedAccessor {
		t.Errorf("accessor %q, want %q", got.Auth.Accessor, info.WrappedAccessor)
	}
	_, err := c.Logical().Unwrap(info.Token)
	wantStatus(t, err, http.StatusBadRequest, "wrapping token is not valid or does not exist")

	info = must[*secret](t)(c.Logical().Write("sys/wrapping/wrap", object{"a": "b"})).WrapInfo
	if got := must[*secret](t)(c.Logical().Unwrap(info.Token)); got.Data["a"] != "b" {
		t.Errorf("data: %v", got.Data)
	}
}
