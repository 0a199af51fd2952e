package kubeauth

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/outbound"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// cluster is what a node keeps for a mount's settings. Each mount has its own connections and its own
// bound on pending requests, so an API server that hangs delays no other.
type cluster struct {
	policy outbound.Policy
	keys   *keysource.Source // nil without pem_keys
	err    error             // of pem_keys

	mu   sync.Mutex
	ca   string // which http trusts; that of the Pod can change
	http *outbound.Client
}

func (s *Service) newCluster(k *authstate.KubernetesConfig) *cluster {
	cl := &cluster{policy: s.policy}
	if len(k.Keys) != 0 {
		var err error
		if cl.keys, err = keysource.New(s.policy, keysource.Settings{Pasted: k.Keys}); err != nil {
			cl.err = fmt.Errorf("pem_keys: %w", err)
		}
	}
	return cl
}

// signer returns the key among pem_keys that signed the token.
func (cl *cluster) signer(ctx context.Context, cpu *fairshare.Job, token *jose.Token) ([]byte, error) {
	if cl.err != nil {
		return nil, cl.err
	}
	return cl.keys.Signer(ctx, cpu, token)
}

// client returns the client that trusts ca, or the system's CAs if that is empty.
func (cl *cluster) client(ca string) (*outbound.Client, error) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if cl.http == nil || cl.ca != ca {
		client, err := outbound.New(cl.policy, ca)
		if err != nil {
			return nil, err
		}
		cl.ca, cl.http = ca, client
	}
	return cl.http, nil
}

// bearer is the token with which the node asks the API server.
type bearer struct {
	kind  string
	token wire.Secret
}

// Kinds of bearer, as messages name them.
const (
	byReviewer = "token_reviewer_jwt"
	byPod      = "the token of the node's Pod"
	byCaller   = "the caller's own token"
)

const callerNeeds = "each caller's token is used for its own TokenReview: it needs both the API server's audience " +
	"and the role's, and the ClusterRole system:auth-delegator"

// credentials returns the CA that verifies the API server, and the bearer. That of byCaller lacks its token.
//
// Whoever writes the settings chooses host and CA, and must not get the Pod's token by that. So it goes
// only to the Pod's own API server, as verified by the Pod's own CA.
func (s *Service) credentials(k *authstate.KubernetesConfig, now time.Time) (ca string, _ bearer) {
	var podToken wire.Secret
	var podCA string
	if !k.NoLocal {
		podToken, podCA = s.pod.files(now)
	}
	if ca = k.CA; strings.TrimSpace(ca) == "" {
		ca = podCA
	}
	switch {
	case len(k.Reviewer) != 0:
		return ca, bearer{byReviewer, wire.SecretOf(string(k.Reviewer))}
	case podToken.Reveal() != "" && podCA != "" && s.pod.isOwnServer(k.Host):
		return podCA, bearer{byPod, podToken}
	}
	return ca, bearer{kind: byCaller}
}

// api makes the requests of one login or renewal.
type api struct {
	cluster  *cluster
	host, ca string
	bearer   bearer
	jwt      wire.Secret // the caller's token
	caller   outbound.Caller
}

func (s *Service) apiFor(k *authstate.KubernetesConfig, caller outbound.Caller, jwt string, now time.Time) *api {
	a := &api{cluster: s.clusters.Get(k, s.newCluster), host: strings.TrimRight(k.Host, "/"), jwt: wire.SecretOf(jwt), caller: caller}
	if a.ca, a.bearer = s.credentials(k, now); a.bearer.kind == byCaller {
		a.bearer.token = a.jwt
	}
	return a
}

// call sends in, unless it is nil, and decodes the response into out. The status is 0 if none came.
func (a *api) call(ctx context.Context, method, path string, in, out any) (status int, err error) {
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return 0, err
		}
	}
	client, err := a.cluster.client(a.ca)
	if err != nil {
		return 0, fmt.Errorf("the API server's CA: %w", err)
	}
	req, err := http.NewRequestWithContext(ctx, method, a.host+path, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + a.bearer.token.Reveal()}, "Content-Type": {"application/json"}, "Accept": {"application/json"}}
	req.Header["Idempotency-Key"] = nil // net/http then repeats a request that met a connection which the server had closed
	resp, err := client.Do(req, a.caller)
	switch {
	case err != nil:
		return 0, fmt.Errorf("no answer from the API server: %s", outbound.NameCA(a.scrub(err.Error()), "kubernetes_ca_cert"))
	case resp.Status/100 != 2:
		return resp.Status, fmt.Errorf("the API server answers %d to %s", resp.Status, a.bearer.kind)
	case json.Unmarshal(resp.Body, out) != nil:
		return resp.Status, fmt.Errorf("the answer to %s %s is not that of an API server", method, path)
	}
	return resp.Status, nil
}

// scrub removes the request's tokens from a text of the API server.
func (a *api) scrub(text string) string {
	return strings.NewReplacer(a.jwt.Reveal(), "[token]", a.bearer.token.Reveal(), "[token]").Replace(text)
}
