package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
)

const rewrapBatchSize = 1000

// A rewrapRow has the costs per value, not per request.
type rewrapRow struct {
	Name          string
	Signet, Vault cost
}

// columnValue is an item of a batch, or its result.
type columnValue struct {
	Plaintext  []byte `json:"plaintext,omitempty"`
	Ciphertext string `json:"ciphertext,omitempty"`
	Context    []byte `json:"context,omitempty"`
}

func (b *bench) rewraps(ctx context.Context) error {
	var servers []*server
	nodes := map[kind]*server{}
	for _, k := range []kind{signet, vault} {
		if b.binaries[k] == "" {
			continue
		}

		s, err := b.newNode(ctx, k, "")
		if err != nil {
			return err
		}
		servers = append(servers, s)
		nodes[k] = s
	}

	for _, op := range []operation{
		{name: "not derived", callers: 2, prepare: rewrapColumn(0)},
		{name: "derived, 200 contexts in a batch", callers: 2, prepare: rewrapColumn(200)},
		{name: "derived, one context for each value", callers: 2, prepare: rewrapColumn(rewrapBatchSize)},
	} {
		log.Print("rewrap, ", op.name)
		costs, err := b.compare(ctx, op, servers)
		if err != nil {
			return fmt.Errorf("%s: %w", op.name, err)
		}

		b.Rewraps = append(b.Rewraps, rewrapRow{
			Name:   op.name,
			Signet: costs[nodes[signet]].perValue(),
			Vault:  costs[nodes[vault]].perValue(),
		})
	}
	return nil
}

func (c cost) perValue() cost {
	out := cost{CPU: c.CPU / rewrapBatchSize, Rate: c.Rate * rewrapBatchSize}
	for _, round := range c.rounds {
		out.rounds = append(out.rounds, round/rewrapBatchSize)
	}
	return out
}

// rewrapColumn rewraps one batch from version 1 to version 2. With no contexts, the key isn't derived.
func rewrapColumn(contexts int) preparer {
	return func(ctx context.Context, s *server) (call, error) {
		key := fmt.Sprintf("column-%d", contexts)
		body, err := encryptColumn(ctx, s, key, contexts)
		if err != nil {
			return nil, err
		}
		if err := s.apply(ctx, write{"transit/keys/" + key + "/rotate", "{}"}); err != nil {
			return nil, err
		}

		return func(ctx context.Context) error {
			response, err := s.send(ctx, s.http1, s.token, "POST", "transit/rewrap/"+key, string(body))
			if err != nil {
				return err
			}

			// The status is 200 even if items fail.
			if done := bytes.Count(response, []byte(`"ciphertext":"vault:v2:`)); done != rewrapBatchSize {
				return fmt.Errorf("%s rewrapped only %d of %d values", s.kind, done, rewrapBatchSize)
			}
			return nil
		}, nil
	}
}

// encryptColumn creates a key, encrypts one batch with it, and returns the body of a request to rewrap that batch.
func encryptColumn(ctx context.Context, s *server, key string, contexts int) ([]byte, error) {
	settings := fmt.Sprintf(`{"derived":%t}`, contexts > 0)
	if err := s.apply(ctx, write{"transit/keys/" + key, settings}); err != nil {
		return nil, err
	}

	values := make([]columnValue, rewrapBatchSize)
	for i := range values {
		values[i].Plaintext = fmt.Appendf(nil, "customer-%d@example.com", i)
		if contexts > 0 {
			values[i].Context = fmt.Appendf(nil, "tenant-%d", i%contexts)
		}
	}
	body, err := json.Marshal(map[string]any{"batch_input": values})
	if err != nil {
		return nil, err
	}

	var encrypted struct {
		Data struct {
			Results [rewrapBatchSize]columnValue `json:"batch_results"`
		}
	}
	if err := s.admin(ctx, "POST", "transit/encrypt/"+key, string(body), &encrypted); err != nil {
		return nil, err
	}

	for i, result := range encrypted.Data.Results {
		values[i].Plaintext = nil
		values[i].Ciphertext = result.Ciphertext
	}
	return json.Marshal(map[string]any{"batch_input": values})
}
