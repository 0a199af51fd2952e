package kube

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"testing"
	"time"
)

// Object is a JSON object.
type Object = map[string]any

// Send makes a request as the administrator. The body of a PATCH is a merge patch (RFC 7386).
func (c *Cluster) Send(method, path string, body Object) (status int, response []byte, err error) {
	var text []byte
	if body != nil {
		if text, err = json.Marshal(body); err != nil {
			return 0, nil, err
		}
	}
	req, err := http.NewRequest(method, c.URL+path, bytes.NewReader(text))
	if err != nil {
		return 0, nil, err
	}
	req.Header.Set("Authorization", "Bearer "+c.AdminToken)
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := c.client.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	response, err = io.ReadAll(resp.Body)
	return resp.StatusCode, response, err
}

// Do makes a request as the administrator, which must succeed, and returns the response. body may be nil.
// That of a PATCH is a merge patch (RFC 7386).
func (c *Cluster) Do(t testing.TB, method, path string, body Object) (out Object) {
	t.Helper()
	status, response, err := c.Send(method, path, body)
	if err != nil || status/100 != 2 {
		t.Fatalf("%s %s: %d %s, %v", method, path, status, response, err)
	}
	check(t, json.Unmarshal(response, &out))
	return out
}

// Namespace creates a namespace. labels may be nil.
func (c *Cluster) Namespace(t testing.TB, name string, labels map[string]string) {
	t.Helper()
	c.Do(t, http.MethodPost, "/api/v1/namespaces", Object{"metadata": Object{"name": name, "labels": labels}})
}

// ServiceAccount creates a service account and returns its uid.
func (c *Cluster) ServiceAccount(t testing.TB, namespace, name string) (uid string) {
	t.Helper()
	created := c.Do(t, http.MethodPost, "/api/v1/namespaces/"+namespace+"/serviceaccounts", Object{"metadata": Object{"name": name}})
	return created["metadata"].(Object)["uid"].(string)
}

// Bind gives a service account a ClusterRole, such as "system:auth-delegator", in all namespaces.
func (c *Cluster) Bind(t testing.TB, namespace, account, clusterRole string) {
	t.Helper()
	c.Do(t, http.MethodPost, "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", Object{
		"metadata": Object{"generateName": account + "-"},
		"roleRef":  Object{"kind": "ClusterRole", "name": clusterRole},
		"subjects": []Object{{"kind": "ServiceAccount", "namespace": namespace, "name": account}},
	})
}

// Token returns a token of a service account that is valid for an hour. Without audiences it is for the
// API server, like the default token of a Pod.
func (c *Cluster) Token(t testing.TB, namespace, account string, audiences ...string) string {
	t.Helper()
	return c.token(t, namespace, account, Object{"audiences": audiences})
}

// PodToken creates a Pod, and returns a token that is bound to it, as a projected volume has.
func (c *Cluster) PodToken(t testing.TB, namespace, account, pod string, audiences ...string) string {
	t.Helper()
	c.Do(t, http.MethodPost, "/api/v1/namespaces/"+namespace+"/pods", Object{
		"metadata": Object{"name": pod},
		"spec":     Object{"serviceAccountName": account, "containers": []Object{{"name": "main", "image": "never-pulled"}}},
	})
	return c.token(t, namespace, account, Object{"audiences": audiences, "boundObjectRef": Object{"apiVersion": "v1", "kind": "Pod", "name": pod}})
}

func (c *Cluster) token(t testing.TB, namespace, account string, spec Object) string {
	t.Helper()
	issued := c.Do(t, http.MethodPost, "/api/v1/namespaces/"+namespace+"/serviceaccounts/"+account+"/token", Object{"spec": spec})
	return issued["status"].(Object)["token"].(string)
}

// Authenticates reports whether a TokenReview accepts token for one of the audiences.
func (c *Cluster) Authenticates(t testing.TB, token string, audiences ...string) bool {
	t.Helper()
	review := c.Do(t, http.MethodPost, "/apis/authentication.k8s.io/v1/tokenreviews", Object{"spec": Object{"token": token, "audiences": audiences}})
	return review["status"].(Object)["authenticated"] == true
}

// AwaitRefusal waits until a TokenReview refuses token. The API server remembers for ten seconds that it
// has accepted one, even if its Pod or service account is deleted.
func (c *Cluster) AwaitRefusal(t testing.TB, token string, audiences ...string) {
	t.Helper()
	for began := time.Now(); c.Authenticates(t, token, audiences...); time.Sleep(200 * time.Millisecond) {
		if time.Since(began) > timeout {
			t.Fatalf("the token is still accepted after %s", timeout)
		}
	}
}

// Stored returns the bytes that etcd holds under a key, such as /registry/secrets/default/db.
func (c *Cluster) Stored(t testing.TB, key string) []byte {
	t.Helper()
	request, _ := json.Marshal(Object{"key": []byte(key)})
	resp, err := c.client.Post(c.store+"/v3/kv/range", "application/json", bytes.NewReader(request))
	check(t, err)
	defer resp.Body.Close()
	var found struct{ Kvs []struct{ Value []byte } }
	check(t, json.NewDecoder(resp.Body).Decode(&found))
	if len(found.Kvs) != 1 {
		t.Fatalf("etcd has no key %s", key)
	}
	return found.Kvs[0].Value
}
