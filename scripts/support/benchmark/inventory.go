package main

import (
	"context"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

// These are the queries of "signet audit report --keys", and of the console's Keys screen.
const (
	wholeInventory = "keys_only=true&usage=keys"
	pageOfKeys     = "keys_only=true&limit=100"
	pageWithUsage  = pageOfKeys + "&usage=keys"
)

type inventoryRow struct {
	Name string
	Time float64 // ms
	Size float64 // KB
}

// inventory fills a node with keys and with records of their use, and measures the key inventory.
func (b *bench) inventory(ctx context.Context) error {
	s, err := b.newNode(ctx, signet, "")
	if err != nil {
		return err
	}
	if err := b.fillInventory(ctx, s); err != nil {
		return err
	}

	for _, task := range []struct {
		name    string
		queries []string
	}{
		{"all keys, with their usage", []string{wholeInventory}},
		{"the console's first page of keys", []string{pageOfKeys, pageWithUsage}},
	} {
		row := inventoryRow{Name: task.name}
		var times []float64
		for range b.Rounds {
			began := time.Now()
			row.Size = 0
			for _, query := range task.queries {
				size, err := s.readInventory(ctx, query)
				if err != nil {
					return err
				}
				row.Size += float64(size) / 1000
			}
			times = append(times, msSince(began))
		}

		slices.Sort(times)
		row.Time = times[len(times)/2]
		b.Inventory = append(b.Inventory, row)
	}
	return nil
}

// fillInventory returns when the node has had time to compress its log and build the totals.
func (b *bench) fillInventory(ctx context.Context, s *server) error {
	log.Printf("creating %d keys", b.InventoryKeys)
	_, err := s.fill(ctx, b.InventoryKeys, func(i int64) write {
		labels := fmt.Sprintf(`{"owner":"team-%d","description":"protects orders","tags":{"env":"prod"}}`, i%100)
		return write{fmt.Sprint("transit/keys/k", i), labels}
	})
	if err != nil {
		return err
	}

	log.Printf("using them %d times", b.Records)
	_, err = s.fill(ctx, b.Records, func(i int64) write {
		return write{fmt.Sprint("transit/hmac/k", 1+i%int64(b.InventoryKeys)), `{"input":"aGk="}`}
	})
	if err != nil {
		return err
	}

	// The active segment has no totals, so the time of a count would depend on how full it happens to be.
	if err := s.rotateAuditLog(ctx); err != nil {
		return err
	}

	_, err = b.idleCPU(ctx, []*server{s})
	return err
}

// readInventory continues a count to its end, and returns the size of all responses in bytes.
func (s *server) readInventory(ctx context.Context, query string) (size int, err error) {
	after := ""
	for {
		body, err := s.send(ctx, s.http1, s.root, "GET", "sys/audit/inventory?"+query+after, "")
		if err != nil {
			return 0, err
		}
		size += len(body)

		var response struct {
			Data wire.AuditInventory `json:"data"`
		}
		if err := json.Unmarshal(body, &response); err != nil {
			return 0, err
		}

		usage := response.Data.Usage
		if usage.Incomplete {
			return 0, fmt.Errorf("the inventory is incomplete: %+v", usage.AuditCoverage)
		}
		if usage.Next == "" {
			return size, nil
		}
		after = "&after=" + usage.Next
	}
}
