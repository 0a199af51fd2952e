package kubeauth_test

import (
	"io"
	"net/http"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
)

// Invariant 7: a renewal has no effect once the settings under which it was judged are replaced.
func TestRenewalStartsOverAfterAChangeOfSettings(t *testing.T) {
	f := newFixture(t)
	asked, changed := make(chan struct{}), make(chan struct{}, 1)
	f.server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		select {
		case <-changed:
		case asked <- struct{}{}:
			<-changed
		}
		_, _ = io.WriteString(w, accepted)
	})
	f.must(f.writeConfig(nil))
	changed <- struct{}{} // the login does not wait
	token, renewed := f.login(jwt(nil)), make(chan error, 1)
	go func() { renewed <- f.renew(token) }()
	<-asked
	_, err := f.writeConfig(object{"issuer": "https://other.example", "disable_iss_validation": false})
	close(changed)
	f.Succeeds(err)
	if err := <-renewed; !errs.IsStale(err) {
		t.Errorf("got %v", err)
	}
}
