package jwtauthtest

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/kms/internal/outbound"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestMadeUpCodesCrowdOutOnlyTheirOwnAddress(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	madeUp, person, answer := m.consent(), m.consent(), make(chan struct{})
	madeUp["code"] = "made-up"
	m.issuer.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("code") == "made-up" {
			<-answer
			return
		}
		m.issuer.ServeHTTP(w, r)
	})

	var requests sync.WaitGroup
	ended := make(chan string, outbound.MaxPending+2)
	for range outbound.MaxPending + 1 {
		c := m.Begin("POST", m.path+"oidc/callback", "127.0.0.1")
		requests.Go(func() {
			m.callbackIn(c, madeUp)
			ended <- c.RefusalFields["detail"]
		})
	}
	if detail := <-ended; !strings.Contains(detail, outbound.ErrBusy.Error()) {
		t.Errorf("the callback that found no place: %q", detail)
	}
	requests.Go(func() {
		m.want("the person at another address", m.callbackIn(m.Begin("POST", m.path+"oidc/callback", "192.0.2.1"), person), "", "")
		ended <- ""
	})
	<-ended // the person has taken the place of a made-up code
	close(answer)
	requests.Wait()
}
