package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/cmd/signet/loadgen"
)

const (
	floodConnections    = 256
	baselineConnections = 16
	quietPause          = 10 * time.Millisecond
)

// neighborRow describes what a flood of RSA-4096 signatures does to one kind of server.
type neighborRow struct {
	Name          kind
	Before, Quiet quietCaller // before and during the flood
	Ratio         string      // of the quiet caller's p99 to Vault's
	FloodRate     float64     // signatures per second
	FloodPercent  float64     // FloodRate, relative to the rate on baselineConnections without a quiet caller
	FloodFailed   uint64
	Election      bool
}

// quietCaller has the results of a caller that asks for one ES256 signature at a time. Times are in ms, and include
// the failed requests.
type quietCaller struct {
	Median, P99      float64
	Requests, Failed int
}

// neighbor floods the leader of each kind of cluster, one after the other.
func (b *bench) neighbor(ctx context.Context) error {
	var vaultP99 outages
	for _, k := range []kind{signet, libcrypto, vault} {
		if b.binaries[k] == "" {
			continue
		}

		log.Print("flooding three nodes of ", k)
		c, err := b.newCluster(ctx, k)
		if err != nil {
			return err
		}
		leader, err := c.leader(ctx)
		if err != nil {
			return err
		}
		row, err := b.floodLeader(ctx, c.nodes[leader])
		if err != nil {
			return err
		}
		for _, s := range c.nodes {
			s.Kill()
		}

		log.Printf("the quiet caller's p99 is %.0f ms", row.Quiet.P99)
		b.Neighbor = append(b.Neighbor, row)
		if k == vault {
			vaultP99 = outages{row.Quiet.P99}
		}
	}

	for i, row := range b.Neighbor {
		b.Neighbor[i].Ratio = "–"
		if row.Name != vault {
			b.Neighbor[i].Ratio = outages{row.Quiet.P99}.Ratio(vaultP99)
		}
	}
	return nil
}

func (b *bench) floodLeader(ctx context.Context, s *server) (neighborRow, error) {
	row := neighborRow{Name: s.kind}
	if err := s.apply(ctx, write{"transit/keys/rsa-4096", `{"type":"rsa-4096"}`}); err != nil {
		return row, err
	}

	const tokenRequest = `{"policies":["bench"],"ttl":"2h"}`
	quietToken, err := s.newToken(ctx, "auth/token/create", tokenRequest)
	if err != nil {
		return row, err
	}
	noisyToken, err := s.newToken(ctx, "auth/token/create", tokenRequest)
	if err != nil {
		return row, err
	}

	row.Before = s.signQuietly(ctx, quietToken, b.Flood/10)
	baseline, err := s.signRSA(ctx, noisyToken, loadgen.Config{Workers: baselineConnections, Duration: b.Flood / 4})
	if err != nil {
		return row, err
	}
	before, err := s.leadership(ctx)
	if err != nil {
		return row, err
	}

	var quiet sync.WaitGroup
	flood, err := s.signRSA(ctx, noisyToken, loadgen.Config{
		Workers:  floodConnections,
		Duration: b.Flood,
		OnStart:  func() { quiet.Go(func() { row.Quiet = s.signQuietly(ctx, quietToken, b.Flood) }) },
	})
	quiet.Wait()
	if err != nil {
		return row, err
	}

	after, err := s.leadership(ctx)
	row.Election = after != before
	if row.Election && s.kind != vault {
		log.Printf("the leadership changed from %s to %s; the node logged:\n%s", before, after, s.Log)
	}
	row.FloodRate = successRate(flood)
	row.FloodPercent = 100 * row.FloodRate / successRate(baseline)
	row.FloodFailed = flood.Failed.Load()
	return row, err
}

func successRate(r *loadgen.Run) float64 { return float64(r.Latency.Count()) / r.Elapsed.Seconds() }

// signRSA runs a load of RSA-4096 signatures, with a connection for each worker. It only counts failed requests.
func (s *server) signRSA(ctx context.Context, token string, load loadgen.Config) (*loadgen.Run, error) {
	transport := s.http1.Transport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = load.Workers
	defer transport.CloseIdleConnections()
	client := &http.Client{Timeout: s.http1.Timeout, Transport: transport}

	body := withMessage("input")
	load.MinOps = 1
	load.Fatal = func(error) bool { return false }
	load.Do = func(ctx context.Context, _ int, first bool) error {
		sign := func(key string) error {
			_, err := s.send(ctx, client, token, "POST", "transit/sign/"+key, body)
			return err
		}
		if first { // this request precedes the measurement, so it only opens the connection
			return s.await(ctx, func() error { return sign("ecdsa-p256") })
		}
		return sign("rsa-4096")
	}

	run := &loadgen.Run{Config: load}
	return run, run.Execute(ctx)
}

// signQuietly asks for ES256 signatures for the given time, and for at least one.
func (s *server) signQuietly(ctx context.Context, token string, d time.Duration) quietCaller {
	var result quietCaller
	var times []float64
	body := withMessage("input")

	for end := time.Now().Add(d); ; time.Sleep(quietPause) {
		began := time.Now()
		if _, err := s.send(ctx, s.http1, token, "POST", "transit/sign/ecdsa-p256", body); err != nil {
			result.Failed++
		}
		times = append(times, msSince(began))

		if ctx.Err() != nil || time.Now().After(end) {
			break
		}
	}

	slices.Sort(times)
	result.Requests = len(times)
	result.Median = times[len(times)/2]
	result.P99 = times[len(times)*99/100]
	return result
}

// leadership returns a text that changes whenever the server gains or loses the leadership.
func (s *server) leadership(ctx context.Context) (string, error) {
	var status struct {
		Leads bool   `json:"is_self"`
		Since string `json:"active_time"`
	}
	err := s.await(ctx, func() error { return s.admin(ctx, "GET", "sys/leader", "", &status) })
	return fmt.Sprint(status), err
}
