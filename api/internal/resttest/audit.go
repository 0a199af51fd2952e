package resttest

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/signet-kms/signet/audit"
)

// auditRecorder keeps a copy of each audit record that a request causes.
type auditRecorder struct {
	mu       sync.Mutex
	records  []audit.Record
	hook     func() // called once, after the next record of hookType
	hookType string
}

func (a *auditRecorder) observe(r *audit.Record) {
	if r.Path == "" { // The node made this record in the background.
		return
	}

	record := *r
	record.Fields = maps.Clone(r.Fields)
	record.Claims = slices.Clone(r.Claims)

	var hook func()
	a.mu.Lock()
	a.records = append(a.records, record)
	if r.Type == a.hookType {
		hook = a.hook
		a.hook = nil
	}
	a.mu.Unlock()

	// The hook may send a request, so it runs without the lock.
	if hook != nil {
		hook()
	}
}

func (a *auditRecorder) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.records)
}

func (a *auditRecorder) since(count int) []audit.Record {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.records[count:])
}

// RecordAudit makes the node's audit records available in [Response.Records]. The log has only one observer,
// so the node's alarms no longer see the records.
func (c Client) RecordAudit() *Client {
	c.Server.KMS.Core.Audit.Observe(c.audit.observe)
	return &c
}

// AfterRecord calls hook once, right after the node writes its next audit record of the given type. The request that
// caused the record waits for the hook, so a test can change something in the middle of that request.
func (c Client) AfterRecord(recordType string, hook func()) {
	c.RecordAudit()

	c.audit.mu.Lock()
	defer c.audit.mu.Unlock()
	c.audit.hook = hook
	c.audit.hookType = recordType
}

// DoAfterRecord uses [Client.AfterRecord] to send a request, which must succeed.
func (c Client) DoAfterRecord(recordType, method, path string, body any) {
	c.AfterRecord(recordType, func() {
		// WantOK would stop the goroutine inside the server's code.
		resp := c.Do(method, path, body)
		if resp.Code/100 != 2 {
			resp.Errorf("the status is %d, want 2xx", resp.Code)
		}
	})
}

// AuditLog returns the content of the node's audit log.
func (c Client) AuditLog() string {
	c.T.Helper()
	log, err := os.ReadFile(filepath.Join(c.AuditDir, "audit.log"))
	if err != nil {
		c.T.Fatalf("read the audit log: %v", err)
	}
	return string(log)
}

// Record returns the request's last audit record.
func (r *Response) Record() audit.Record {
	r.T.Helper()
	if len(r.Records) == 0 {
		r.fatalf("the request has no audit record, want at least one; does the test call RecordAudit?")
	}
	return r.Records[len(r.Records)-1]
}

// WantAuditField checks a field of the request's last audit record.
func (r *Response) WantAuditField(name, want string) *Response {
	r.T.Helper()
	return r.WantEqual("the audit field "+name, r.Record().Fields[name], want)
}

// WantThrottled checks whether the request's last audit record is throttled. Such a record gets its sequence
// number later, if it is written at all.
func (r *Response) WantThrottled(want bool) *Response {
	r.T.Helper()
	return r.WantEqual("the throttling of the audit record", r.Record().Seq == 0, want)
}

// WantNoWrite checks that the request proposed no command to the Raft log.
func (r *Response) WantNoWrite() *Response {
	r.T.Helper()
	r.Record() // Without any record, this check would prove nothing.

	for _, record := range r.Records {
		if record.Type == audit.TypeIntent {
			r.Errorf("the request proposed a command for %s, want no write", record.Operation)
		}
	}
	return r
}
