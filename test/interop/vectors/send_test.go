//go:build slow

package vectors

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// outcome is the node's answer to a vector.
type outcome struct {
	accepted   bool
	keyRefused bool
	text       string // the node's explanation, if any
}

// sender imports keys into a node and sends it their vectors.
type sender struct {
	node        *apitest.Node
	wrappingKey string
}

// sendAll sets the outcome of every vector. Each key is imported once.
func sendAll(t *testing.T, vectors []*vector) {
	t.Helper()
	n := apitest.New(t, apitest.Durability("os"))
	s := sender{n, n.WrappingKey(t)}
	var wg sync.WaitGroup
	slots := make(chan struct{}, 8) // concurrent imports share the syncs of the raft log
	for i, same := range groupBy(vectors, func(v *vector) key { return v.key }) {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			if err := s.sendWithKey(fmt.Sprint("k", i), same); err != nil {
				t.Errorf("%s: %v", same[0].name, err)
			}
		})
	}
	wg.Wait()
}

// groupBy partitions vectors by a property, in the order of its first occurrence.
func groupBy[K comparable](vectors []*vector, property func(*vector) K) (groups [][]*vector) {
	index := map[K]int{}
	for _, v := range vectors {
		k := property(v)
		if _, ok := index[k]; !ok {
			index[k], groups = len(groups), append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], v)
	}
	return groups
}

// post returns an error unless the status is 200, 204 or 400: a vector never causes another.
func (s sender) post(path string, body any) (apitest.Reply, error) {
	r, err := s.node.Send(http.MethodPost, "transit/"+path, s.node.Root(), body)
	if err == nil && !slices.Contains([]int{http.StatusOK, http.StatusNoContent, http.StatusBadRequest}, r.Status) {
		err = fmt.Errorf("%s: %s", path, r)
	}
	return r, err
}

// importKey returns why the key is refused, or "" if it is imported.
func (s sender) importKey(name string, k key) (refusal string, err error) {
	body := map[string]any{"type": k.typ, "public_key": k.public}
	if k.public == "" {
		wrapped, err := client.WrapKey(s.wrappingKey, []byte(k.secret))
		if err != nil && len(k.secret) < 16 { // too short even for the SDK
			return err.Error(), nil
		} else if err != nil {
			return "", err
		}
		ciphertext, _ := wrapped.Ciphertext.Value() // WrapKey has set it
		body = map[string]any{"type": k.typ, "ciphertext": ciphertext}
	}
	r, err := s.post("keys/"+name+"/import", body)
	if err == nil && r.Status == http.StatusBadRequest {
		refusal = "400: " + r.Errors()
	}
	return refusal, err
}

// sendWithKey imports the key that the vectors share, and sends them.
func (s sender) sendWithKey(name string, vectors []*vector) error {
	refusal, err := s.importKey(name, vectors[0].key)
	if err != nil {
		return err
	}
	if refusal != "" {
		for _, v := range vectors {
			v.outcome = outcome{keyRefused: true, text: refusal}
		}
		return nil
	}
	for _, same := range groupBy(vectors, func(v *vector) request { return v.request }) {
		for batch := range slices.Chunk(same, wire.MaxBatch) {
			if err := s.sendBatch(name, batch); err != nil {
				return err
			}
		}
	}
	return nil
}

// answer is the result for one input.
type answer struct {
	Valid           bool
	Plaintext       *[]byte
	Signature, HMAC string
	Error           string
	Code            wire.Code
}

// sendBatch sends vectors with the same key and options in one request. A lone vector goes without
// batch_input, so that both forms are tested.
func (s sender) sendBatch(name string, batch []*vector) error {
	body := map[string]any{}
	options, _ := json.Marshal(batch[0].request) // strings and a boolean
	if err := json.Unmarshal(options, &body); err != nil {
		return err
	}
	if len(batch) == 1 {
		for field, value := range batch[0].item {
			body[field] = value
		}
	} else {
		var items []map[string]string
		for _, v := range batch {
			items = append(items, v.item)
		}
		body["batch_input"] = items
	}
	r, err := s.post(batch[0].request.verb+"/"+name, body)
	if err != nil {
		return err
	}
	answers, err := parseAnswers(r, len(batch))
	if err != nil {
		return err
	}
	for i, v := range batch {
		accepted, err := v.acceptedBy(answers[i])
		if err != nil {
			return fmt.Errorf("%s: %w", v.name, err)
		}
		v.outcome = outcome{accepted: accepted, text: answers[i].Error}
	}
	return nil
}

// parseAnswers returns one answer for each of n inputs, even if the request was refused as a whole.
func parseAnswers(r apitest.Reply, n int) ([]answer, error) {
	var body struct {
		Data struct {
			answer
			Results []answer `json:"batch_results"`
		}
	}
	if err := json.Unmarshal(r.Body, &body); err != nil {
		return nil, err
	}
	switch {
	case len(body.Data.Results) == n:
		return body.Data.Results, nil
	case body.Data.Results == nil && r.Status == http.StatusBadRequest:
		return slices.Repeat([]answer{{Error: "400: " + r.Errors()}}, n), nil
	case n == 1:
		return []answer{body.Data.answer}, nil
	}
	return nil, fmt.Errorf("no answers for %d inputs: %s", n, r)
}

// acceptedBy reports whether the answer confirms the vector. It returns an error for an answer that
// is wrong whatever the vector's result.
func (v *vector) acceptedBy(a answer) (bool, error) {
	switch {
	case a.Code == wire.Internal || a.Error != "" && (a.Valid || a.Plaintext != nil && len(*a.Plaintext) > 0):
		return false, fmt.Errorf("not a clean refusal: %+v", a)
	case a.Error != "":
		return false, nil
	case v.request.verb == "verify":
		return a.Valid, nil
	case v.request.verb == "hmac":
		mac, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(a.HMAC, prefix))
		return len(v.want) > 0 && bytes.HasPrefix(mac, v.want), err
	case v.request.verb == "sign" && a.Signature != prefix+b64(v.want):
		return false, fmt.Errorf("another signature: %s", a.Signature)
	case v.request.verb == "decrypt" && v.result != invalid && (a.Plaintext == nil || !bytes.Equal(*a.Plaintext, v.want)):
		return false, fmt.Errorf("another plaintext: %+v", a)
	}
	return true, nil
}
