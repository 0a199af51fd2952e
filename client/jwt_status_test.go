package client

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestStatusAsksUntilItIsDone(t *testing.T) {
	t.Parallel()
	s := serve(t, data(`{"id":"7","progress":{"read":1,"of":2}}`), data(`{"id":"7","done":true,"origin":"issued"}`))
	c, _ := connect(t, Config{}, s)
	var read uint64
	out, err := c.JWT().Status(t.Context(), "acme", wire.JWTStatusRequest{JTI: "x"}, func(p wire.JWTStatusProgress) { read = p.Read })
	if sent := s.requests(); err != nil || out.Origin != wire.JWTOriginIssued || read != 1 || sent[1].body != `{"jti":"x","id":"7"}` {
		t.Errorf("%+v, %v after %+v", out, err, sent)
	}
	for _, body := range []string{`{}`, `{"done":true}`} {
		c, _ := connect(t, Config{}, serve(t, data(body)))
		if _, err := c.JWT().Status(t.Context(), "acme", wire.JWTStatusRequest{JTI: "x"}, nil); !errors.Is(err, ErrBadAnswer) {
			t.Errorf("%s: %v", body, err)
		}
	}
}
