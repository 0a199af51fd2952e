package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/signet-kms/signet/audit"
)

// serviceRole is the token role of the caller that makes a workload's requests.
const serviceRole = "orders"

// A workload sends count requests, each of which gets one audit record.
type workload struct {
	name string
	send func(ctx context.Context, s *server, count int) error
}

// auditSize has the bytes in each kind of file of an audit directory, apart from the active segment.
type auditSize struct{ Compressed, Index, Totals, Tiles float64 }

// Sum adds up all kinds of files.
func (s auditSize) Sum() float64 { return s.Compressed + s.Index + s.Totals + s.Tiles }

// A sizeRow has a workload's bytes per record.
type sizeRow struct {
	Name  string
	Plain float64
	Disk  auditSize
}

// logRecordSizes logs the rows for docs/security/audit-sizing.md. It measures each workload on its own node.
func (b *bench) logRecordSizes(ctx context.Context) (err error) {
	log.Print("measuring the size of a record")
	workloads := []workload{
		{"Signing with ES256", signMessages},
		{"Issuing a JWT", issueJWTs},
		{"Verifying 50 JWTs repeatedly", verifyJWTs},
		{"Reading a key", readKey},
	}
	nodes := make([]*server, len(workloads))
	for i := range nodes {
		if nodes[i], err = b.newNode(ctx, signet, ""); err != nil {
			return err
		}
	}

	rows := make([]sizeRow, len(workloads))
	group, ctx := errgroup.WithContext(ctx)
	for i, w := range workloads {
		group.Go(func() error { return b.recordSize(ctx, nodes[i], w, &rows[i]) })
	}
	if err := group.Wait(); err != nil {
		return err
	}

	for _, r := range rows {
		log.Printf("| %s | **%.0f** | %.0f | %.1f | %.0f | %.1f | %.0f |",
			r.Name, r.Disk.Sum(), r.Disk.Compressed, r.Disk.Index, r.Disk.Tiles, r.Disk.Totals, r.Plain)
	}
	return nil
}

func (b *bench) recordSize(ctx context.Context, s *server, w workload, row *sizeRow) error {
	defer s.Kill()

	if err := s.useRole(ctx, serviceRole); err != nil {
		return err
	}
	if err := w.send(ctx, s, b.SizeRequests); err != nil {
		return err
	}
	lines, err := s.activeSegment()
	if err != nil {
		return err
	}

	if err := s.apply(ctx, write{"sys/audit-log/checkpoint", ""}); err != nil {
		return err
	}
	if err := s.rotateAuditLog(ctx); err != nil {
		return err
	}
	size, err := b.settledSize(ctx, s)
	if err != nil {
		return err
	}

	records := float64(bytes.Count(lines, []byte("\n")))
	row.Name = w.name
	row.Plain = float64(len(lines)) / records
	row.Disk = auditSize{
		Compressed: size.Compressed / records,
		Index:      size.Index / records,
		Totals:     size.Totals / records,
		Tiles:      size.Tiles / records,
	}
	return nil
}

// settledSize waits until the node is idle, and returns the size of its audit directory.
func (b *bench) settledSize(ctx context.Context, s *server) (size auditSize, err error) {
	idle, err := b.becomesIdle(ctx, s, backgroundLimit)
	if err != nil {
		return size, err
	}
	if !idle {
		return size, fmt.Errorf("the node is still busy %s after its last request", backgroundLimit)
	}

	err = fs.WalkDir(os.DirFS(s.auditDir()), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			err = size.add(name, entry)
		}
		if errors.Is(err, fs.ErrNotExist) { // a checkpoint has just replaced the file
			return nil
		}
		return err
	})
	return size, err
}

func (s *auditSize) add(name string, file fs.DirEntry) error {
	info, err := file.Info()
	if err != nil {
		return err
	}

	switch size := float64(info.Size()); {
	case strings.HasPrefix(name, audit.TreeDir+"/") && strings.Contains(name, "/tile/"):
		s.Tiles += size
	case strings.HasPrefix(name, audit.TotalsDir+"/"):
		s.Totals += size
	case strings.HasSuffix(name, ".log.gz"):
		s.Compressed += size
	case strings.HasPrefix(name, "audit-"):
		s.Index += size
	}
	return nil
}

func (s *server) auditDir() string { return filepath.Join(s.dir, "audit") }

func (s *server) activeSegment() ([]byte, error) {
	return os.ReadFile(filepath.Join(s.auditDir(), "audit.log"))
}

// rotateAuditLog closes the active segment, and waits until it is compressed.
func (s *server) rotateAuditLog(ctx context.Context) error {
	if err := s.apply(ctx, write{"sys/audit-rotate", ""}); err != nil {
		return err
	}
	return s.awaitCompression(ctx)
}

// useRole replaces s.token with the token of a new role, which the records of its requests then name.
func (s *server) useRole(ctx context.Context, role string) (err error) {
	if err := s.apply(ctx, write{"auth/token/roles/" + role, `{"allowed_policies":["bench"]}`}); err != nil {
		return err
	}
	s.token, err = s.newToken(ctx, "auth/token/create/"+role, tokenRequest)
	return err
}

// repeat makes count calls, 16 at a time.
func repeat(ctx context.Context, count int, nth func(i int) call) error {
	callers, running := errgroup.WithContext(ctx)
	callers.SetLimit(16)
	for i := 0; i < count && running.Err() == nil; i++ {
		callers.Go(func() error { return nth(i)(running) })
	}
	return errors.Join(callers.Wait(), ctx.Err())
}

func signMessages(ctx context.Context, s *server, count int) error {
	return repeat(ctx, count, func(i int) call {
		body := fmt.Sprintf(`{"input":%q}`, base64.StdEncoding.EncodeToString(fmt.Append(nil, "message ", i)))
		return s.expect(s.http1, s.token, "POST", "transit/sign/ecdsa-p256", body, signed)
	})
}

func claimsOfUser(i int) string { return fmt.Sprintf(`{"sub":"user:%d","aud":"api://orders"}`, i) }

func issueJWTs(ctx context.Context, s *server, count int) error {
	if err := s.createIssuer(ctx); err != nil {
		return err
	}
	return repeat(ctx, count, func(i int) call {
		return s.expect(s.http1, s.token, "POST", "jwt/sign/bench/access", claimsOfUser(i), `"token":"eyJ`)
	})
}

func verifyJWTs(ctx context.Context, s *server, count int) error {
	if err := s.createIssuer(ctx); err != nil {
		return err
	}

	bodies := make([]string, 50)
	for i := range bodies {
		var issued struct{ Data struct{ Token string } }
		if err := s.admin(ctx, "POST", "jwt/sign/bench/access", claimsOfUser(i), &issued); err != nil {
			return err
		}
		bodies[i] = fmt.Sprintf(`{"token":%q,"audience":"api://orders"}`, issued.Data.Token)
	}

	return repeat(ctx, count, func(int) call {
		return s.expect(s.http1, s.token, "POST", "jwt/verify/bench", bodies[rand.IntN(len(bodies))], `"active":true`)
	})
}

func readKey(ctx context.Context, s *server, count int) error {
	return repeat(ctx, count, func(int) call {
		return s.expect(s.http1, s.token, "GET", "transit/keys/ecdsa-p256", "", `"latest_version":1`)
	})
}
