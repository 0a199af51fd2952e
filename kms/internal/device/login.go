package device

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/seal/detach"
)

const (
	// loginTimeout limits each step of a start. It is long, because some tokens delay their response to a wrong PIN,
	// and a response that the node misses would cost another attempt.
	loginTimeout = time.Minute

	// turnLength is the time between the logins of two nodes.
	turnLength = 500 * time.Millisecond
)

// A Turn returns this node's position among the cluster's nodes, starting at 0, and the number of nodes.
type Turn func() (position, nodes int)

// wait returns the time until this node may log in. A program never uses a token's last PIN attempt, but nodes that
// all checked the token's counter at the same moment could use it together.
func (t Turn) wait(now time.Time) time.Duration {
	position, nodes := t()
	if nodes <= 1 {
		return 0
	}

	cycle := time.Duration(nodes) * turnLength
	elapsed := time.Duration(now.UnixNano()) % cycle
	return (time.Duration(position)*turnLength - elapsed + cycle) % cycle
}

// logIn greets a new program, and has it try the PIN unless the device has rejected that PIN before.
func (d *device) logIn(ctx context.Context, conn *connection) *failure {
	// The grace period lets the node learn of a rejection even if it is sealed during the login.
	patient, cancel := detach.WithGrace(ctx, exitGrace)
	defer cancel()
	defer context.AfterFunc(patient, func() { conn.fail(&failure{cause: causeSealed}) })()

	hello, reason := conn.call(Request{Op: OpHello, Version: ProtocolVersion}, loginTimeout, func() {})
	if reason != nil {
		return reason
	}
	if hello.Version != ProtocolVersion {
		return failuref(ProtocolError, "its program uses protocol version %d instead of %d; "+
			"install the program from the same release as the server", hello.Version, ProtocolVersion)
	}

	// SIGHUP also rotates the audit log, so the signal alone doesn't mean that anyone has corrected the PIN.
	login := fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", d.Command, hello.Credential)))
	if login == d.rejectedLogin() {
		return pinRejected()
	}

	clock.Sleep(ctx, d.turn.wait(time.Now()))
	if ctx.Err() != nil {
		return &failure{cause: causeSealed}
	}

	_, reason = conn.call(Request{Op: OpLogin}, loginTimeout, func() {})
	switch {
	case reason == nil:
		d.forgetRejection()
	case reason.cause == WrongPIN:
		d.log.Error("device rejected the PIN", "reason", reason.message)
		d.rememberRejection(login)
		return pinRejected()
	}
	return reason
}

func pinRejected() *failure {
	return failuref(WrongPIN, "it rejected the PIN; save the correct PIN in the PIN file, without extra spaces "+
		"or quotes, and then send SIGHUP to the node, because a restart doesn't try again")
}

// rejectionFile keeps a restart from trying a rejected PIN again. Nothing in it is derived from the PIN.
func (d *device) rejectionFile() string {
	return filepath.Join(d.DataDir, "device-"+d.Name+".pin-rejected")
}

// rejectedLogin identifies the command and the revision of the PIN file that the device rejected, or returns "".
func (d *device) rejectedLogin() string {
	if d.rejected == "" {
		saved, _ := os.ReadFile(d.rejectionFile()) // normally, there is no such file
		d.rejected = string(saved)
	}
	return d.rejected
}

func (d *device) rememberRejection(login string) {
	d.rejected = login
	if err := os.WriteFile(d.rejectionFile(), []byte(login), 0o600); err != nil {
		d.log.Error("can't record the rejected PIN, so a restart would try it again", "error", err)
	}
}

func (d *device) forgetRejection() {
	d.rejected = ""
	if err := os.Remove(d.rejectionFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		d.log.Error("can't remove the record of a rejected PIN, so the next start will need SIGHUP", "error", err)
	}
}
