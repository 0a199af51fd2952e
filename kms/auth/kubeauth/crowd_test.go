package kubeauth_test

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/outbound"
)

func TestMadeUpTokensCrowdOutOnlyTheirOwnAddress(t *testing.T) {
	f := newFixture(t)
	madeUp, answer := jwt(object{"jti": "made up"}), make(chan struct{})
	f.server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), madeUp) {
			<-answer
			return
		}
		_, _ = io.WriteString(w, accepted)
	})
	f.must(f.writeConfig(nil))
	token := f.login(jwt(nil))

	var requests sync.WaitGroup
	ended := make(chan string, outbound.MaxPending+2)
	for range outbound.MaxPending + 1 {
		c := f.begin()
		requests.Go(func() {
			_, _ = f.loginOn(c, "web", madeUp)
			ended <- c.RefusalFields["detail"]
		})
	}
	if detail := <-ended; !strings.Contains(detail, outbound.ErrBusy.Error()) {
		t.Errorf("the login that found no place: %q", detail)
	}
	// The renewals come from the same address. Once one is rejected, all the others are waiting in their own places.
	renewals := make(chan error, outbound.MaxPending+1)
	for range cap(renewals) {
		requests.Go(func() { renewals <- f.renew(token) })
	}
	if err := <-renewals; !errors.Is(err, errs.Busy) {
		t.Errorf("the renewal that found no place: %v", err)
	}
	requests.Go(func() {
		c := f.Begin("POST", "auth/k8s/login", "192.0.2.1")
		if _, err := f.loginOn(c, "web", jwt(nil)); err != nil {
			t.Errorf("the login from another address: %v", c.RefusalFields)
		}
		ended <- ""
	})
	<-ended // the login has taken the place of a made-up token
	close(answer)
	requests.Wait()
	for range outbound.MaxPending {
		f.Succeeds(<-renewals)
	}
}
