//go:build slow

package workloads

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/kube"
	"github.com/signet-kms/signet/test/harness/testca"
)

// rig is a node and an API server with the service accounts shop/web and signet/reviewer.
type rig struct {
	*apitest.Node
	cluster       *kube.Cluster
	reviewer, uid string // a token of the one, and the uid of the other
}

func newRig(t *testing.T) *rig {
	t.Parallel()
	r := &rig{cluster: kube.Start(t), Node: apitest.New(t, apitest.Sealed(), apitest.Durability("os"))}
	r.Configure("outbound { allow_loopback = true }")
	r.Restart()
	r.Unseal()
	r.cluster.Namespace(t, "signet", nil)
	r.cluster.ServiceAccount(t, "signet", "reviewer")
	r.cluster.Bind(t, "signet", "reviewer", "system:auth-delegator")
	r.reviewer = r.cluster.Token(t, "signet", "reviewer")
	r.trackJWT(r.reviewer)
	r.cluster.Namespace(t, "shop", map[string]string{"team": "shop"})
	r.uid = r.cluster.ServiceAccount(t, "shop", "web")
	return r
}

// trackJWT fails the test if the signature of jwt reaches the node's log or one of its files.
func (r *rig) trackJWT(jwt string) { r.TrackSecret("a JWT", jwt[strings.LastIndexByte(jwt, '.')+1:]) }

// enable mounts the method with the role web. config and role change the usual settings.
func (r *rig) enable(mount string, config, role object) {
	r.Must("sys/auth/"+mount, object{"type": "kubernetes"})
	r.configure(mount, config)
	body := object{"bound_service_account_names": "web*", "bound_service_account_namespaces": "shop", "audience": "signet"}
	maps.Copy(body, role)
	r.Must("auth/"+mount+"/role/web", body)
}

func (r *rig) configure(mount string, changes object) {
	body := object{"kubernetes_host": r.cluster.URL, "kubernetes_ca_cert": r.cluster.CA, "token_reviewer_jwt": r.reviewer, "disable_local_ca_jwt": true}
	maps.Copy(body, changes)
	r.Must("auth/"+mount+"/config", body)
}

func (r *rig) login(mount, jwt string) apitest.Reply {
	r.trackJWT(strings.TrimSpace(jwt))
	return r.Post("auth/"+mount+"/login", "", object{"role": "web", "jwt": jwt})
}

// awaitLogin waits for a login to succeed, since the API server learns of a new binding with a delay.
func (r *rig) awaitLogin(t *testing.T, mount, jwt string) apitest.Reply {
	t.Helper()
	reply := r.login(mount, jwt)
	for began := time.Now(); reply.Status != 200 && time.Since(began) < time.Minute; reply = r.login(mount, jwt) {
		time.Sleep(time.Second)
	}
	return want(t, reply, 200, "")
}

func (r *rig) wantRefusal(t *testing.T, mount, jwt, told, cause, detail string) {
	t.Helper()
	wantCause(t, r.Node, want(t, r.login(mount, jwt), 403, told), cause, detail)
}

func (r *rig) renew(token string) apitest.Reply { return r.Post("auth/token/renew-self", token, nil) }

// GHSA-gf3j-hm38-jhh5.
func TestRenewalEndsWithTheServiceAccount(t *testing.T) {
	r := newRig(t)
	r.enable("k8s", nil, nil)
	r.cluster.ServiceAccount(t, "shop", "web2")
	jwts := []string{r.cluster.Token(t, "shop", "web", "signet"), r.cluster.PodToken(t, "shop", "web2", "pod", "signet")}
	var tokens []string
	for _, jwt := range jwts {
		tokens = append(tokens, r.awaitLogin(t, "k8s", jwt).Text("auth", "client_token"))
	}

	// An API server that is out of reach revokes nothing.
	r.configure("k8s", object{"kubernetes_host": "https://" + daemon.AddressForTest(t)})
	want(t, r.renew(tokens[0]), 503, "couldn't check its service account JWT;")
	r.wantRefusal(t, "k8s", jwts[0], "permission denied", "token_review", "connection refused")
	r.configure("k8s", nil)
	r.Restart()
	r.Unseal()
	for _, token := range tokens {
		want(t, r.renew(token), 200, "")
	}

	r.cluster.Do(t, "DELETE", "/api/v1/namespaces/shop/serviceaccounts/web", nil)
	r.cluster.ServiceAccount(t, "shop", "web") // the name alone brings nothing back
	r.cluster.Do(t, "DELETE", "/api/v1/namespaces/shop/pods/pod", nil)
	for i, jwt := range jwts {
		r.cluster.AwaitRefusal(t, jwt, "signet")
		r.wantRefusal(t, "k8s", jwt, "permission denied", "token_review", "the API server refuses the token")
		want(t, r.renew(tokens[i]), 400, "no longer accepted")
		want(t, r.Get("auth/token/lookup-self", tokens[i]), 200, "")
	}
}

func TestKubernetesRoleRefusesForeignAudience(t *testing.T) {
	r := newRig(t)
	r.enable("k8s", nil, nil)
	want(t, r.Post("auth/k8s/role/any", r.Root(), object{"bound_service_account_names": "web", "bound_service_account_namespaces": "shop"}), 400, "audience is required")
	ours, foreign, usual := r.cluster.Token(t, "shop", "web", "signet"), r.cluster.Token(t, "shop", "web", "database"), r.cluster.Token(t, "shop", "web")
	r.awaitLogin(t, "k8s", ours)
	for _, jwt := range []string{foreign, usual} {
		r.wantRefusal(t, "k8s", jwt, "invalid audience (aud) claim", "audience", "projected serviceAccountToken")
	}
	// The right claims with the signature of another token.
	r.wantRefusal(t, "k8s", ours[:strings.LastIndexByte(ours, '.')]+foreign[strings.LastIndexByte(foreign, '.'):], "permission denied", "token_review", "refuses the token")

	// The way out that the refusal of a role names for a Pod's default token.
	r.enable("usual", nil, object{"audience": r.cluster.Do(t, "GET", "/.well-known/openid-configuration", nil)["issuer"]})
	want(t, r.login("usual", usual), 200, "")
}

func TestKubernetesLogin(t *testing.T) {
	r := newRig(t)
	jwt := r.cluster.PodToken(t, "shop", "web", "web-0", "signet")
	r.enable("k8s", nil, nil)
	login := r.awaitLogin(t, "k8s", jwt+"\n")

	t.Run("token", func(t *testing.T) {
		meta := object{
			"role": "web", "role_name": "web", "service_account_name": "web", "service_account_namespace": "shop", "service_account_uid": r.uid,
			"service_account_secret_name": "", "pod_name": "web-0",
		}
		self := r.Get("auth/token/lookup-self", login.Text("auth", "client_token"))
		if !maps.Equal(login.At("auth", "metadata").(object), meta) || self.Text("data", "display_name") != "k8s-shop-web" || strings.Contains(string(self.Body), "eyJ") {
			t.Errorf("%s\n%s", login, self)
		}
		r.enable("batch", nil, object{"token_type": "batch"})
		if got := r.login("batch", jwt); got.Text("auth", "token_type") != "batch" {
			t.Errorf("%s", got)
		}
	})

	t.Run("explanation", func(t *testing.T) {
		r.enable("explained", nil, object{"bound_service_account_names": "db"})
		got := ""
		for _, check := range r.Must("auth/explained/explain", object{"role": "web", "jwt": jwt}).At("data", "checks").([]any) {
			got += fmt.Sprint(check.(object)["rule"], ":", check.(object)["passed"], " ")
		}
		if got != "format:true audience:true expiry:true bound_service_account_names:false bound_service_account_namespaces:true token_review:true " {
			t.Error(got)
		}
	})

	t.Run("keys and CA", func(t *testing.T) {
		r.enable("keys", object{"pem_keys": []string{r.cluster.PublicKey}, "issuer": r.cluster.URL, "disable_iss_validation": false}, nil)
		want(t, r.login("keys", jwt), 200, "")
		other := testca.Root(t, "Other")
		der, err := x509.MarshalPKIXPublicKey(other.PublicKey)
		must(t, err)
		r.configure("keys", object{"pem_keys": []string{string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))}})
		r.wantRefusal(t, "keys", jwt, "permission denied", "pem_keys", "")
		r.configure("keys", object{"kubernetes_ca_cert": other.PEM()})
		r.wantRefusal(t, "keys", jwt, "permission denied", "token_review", "unknown authority")
	})

	t.Run("the caller as reviewer", func(t *testing.T) {
		r.enable("caller", object{"token_reviewer_jwt": nil}, nil)
		r.wantRefusal(t, "caller", jwt, "permission denied", "token_review", "needs both the API server's audience")
		both := r.cluster.Token(t, "shop", "web", "signet", r.cluster.URL)
		r.wantRefusal(t, "caller", both, "permission denied", "token_review", "bind the ClusterRole system:auth-delegator")
		r.cluster.Bind(t, "shop", "web", "system:auth-delegator")
		r.awaitLogin(t, "caller", both)
	})

	t.Run("namespace selector", func(t *testing.T) {
		const rule = "bound_service_account_namespace_selector"
		r.enable("selected", nil, object{"bound_service_account_namespaces": "other", rule: `{"matchLabels": {"team": "shop"}}`})
		r.wantRefusal(t, "selected", jwt, "namespace not authorized", rule, "needs the verb get on namespaces")
		r.cluster.Do(t, "POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", object{
			"metadata": object{"name": "namespaces"}, "rules": []object{{"apiGroups": []string{""}, "resources": []string{"namespaces"}, "verbs": []string{"get"}}},
		})
		r.cluster.Bind(t, "signet", "reviewer", "namespaces")
		token := r.awaitLogin(t, "selected", jwt).Text("auth", "client_token")
		r.cluster.Do(t, "PATCH", "/api/v1/namespaces/shop", object{"metadata": object{"labels": object{"team": "other"}}})
		r.wantRefusal(t, "selected", jwt, "namespace not authorized", rule, "has the labels")
		want(t, r.renew(token), 400, rule)
	})

	t.Run("a hanging API server disturbs nothing else", func(t *testing.T) {
		silent, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		defer silent.Close()
		r.enable("hanging", object{"kubernetes_host": "https://" + silent.Addr().String()}, nil)
		r.Must("transit/keys/release", object{"type": "ed25519"})
		const logins = 200 // more than may wait
		statuses := make(chan int, logins)
		for range logins {
			go func() {
				reply, _ := r.Send("POST", "auth/hanging/login", "", object{"role": "web", "jwt": jwt})
				statuses <- reply.Status
			}()
		}
		conn, err := silent.Accept()
		must(t, err)
		defer conn.Close()
		for i := range logins {
			if i%20 == 0 {
				r.Must("transit/sign/release", object{"input": "aGk="})
				want(t, r.login("k8s", jwt), 200, "")
			}
			if status := <-statuses; status != 403 {
				t.Errorf("a login at the hanging mount: %d", status)
			}
		}
	})
}
