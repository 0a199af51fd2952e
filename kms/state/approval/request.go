package approval

import (
	"maps"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Limits on the requests of one key. Commands depend on them, so a change needs a feature level.
const (
	MaxRequests      = 256          // a new request displaces the oldest closed one
	MaxOpenPerCaller = 32           // open requests with the same auth method and name
	PendingSeconds   = 24 * 60 * 60 // how long a request waits for its approvals
)

// Identity says who logged in. Apart from Token, it is the same for every login of one person or job.
type Identity struct {
	AuthMount string            `codec:"a"` // the UUID of the auth method
	Role      string            `codec:"r"`
	Name      string            `codec:"n"`
	Claims    map[string]string `codec:"c,omitempty"` // the login's metadata, which includes its role
	Trust     string            `codec:"p,omitempty"` // authstate.LoginTrust at the login, if the token records it

	// Account is a hash of the login's issuer and subject, which stay the same when a person changes their name.
	// It is empty if the login has no subject of its own.
	Account string `codec:"s,omitempty"`
	Token   string `codec:"k,omitempty"` // the accessor of the login's token
}

// Pin returns the role of the login, and the settings that accepted it.
func (i *Identity) Pin() Pin {
	return Pin{AuthMount: i.AuthMount, Role: i.Role, Trust: i.Trust}
}

func (i *Identity) hasAccount(account string) bool {
	return account != "" && account == i.Account
}

// Equal reports whether i and o are the same job. Two runs of one pipeline differ only in their claims.
func (i *Identity) Equal(o *Identity) bool {
	return i.AuthMount == o.AuthMount && i.Name == o.Name && i.Trust == o.Trust && maps.Equal(i.Claims, o.Claims)
}

// Ask is the part of a request that approvers decide on. It never changes. It is for signatures (with a Version and
// one of Digests and Signatures), for a change to the rule, or for the adoption of a device key.
type Ask struct {
	Ref
	Requester Identity `codec:"w"`
	Reason    string   `codec:"y"`
	Once      string   `codec:"o,omitempty"` // lets a retry with the same idempotency key find the request

	Version    uint32   `codec:"v,omitempty"`
	Digests    []string `codec:"d,omitempty"`
	Signatures int      `codec:"s,omitempty"` // how many digests the requester may choose later

	ChangesRule bool  `codec:"g,omitempty"`
	NewRule     *Rule `codec:"r,omitempty"` // nil to remove the rule

	NextKID string `codec:"k,omitempty"` // the kid of the device key to adopt; field added in feature level 12
}

// Ref identifies a request.
type Ref struct {
	Mount string `codec:"m"` // the UUID of the key's mount
	Key   string `codec:"n"`
	ID    string `codec:"i"`
}

// Request is an Ask with its progress. Times are in Unix nanoseconds.
type Request struct {
	Ask
	Required  int        `codec:"q"`
	Created   int64      `codec:"c"`
	Expires   int64      `codec:"e"`
	Approvals []Decision `codec:"a,omitempty"`
	Used      []string   `codec:"u,omitempty"` // the digests that Use has counted
	Closed    string     `codec:"x,omitempty"` // the final state, unless the request is open or has expired
	ClosedBy  *Decision  `codec:"b,omitempty"`
}

// Decision is an approval, a denial, or a cancellation.
type Decision struct {
	Name    string `codec:"n"`
	Time    int64  `codec:"t"`
	Comment string `codec:"c,omitempty"`
	Account string `codec:"s,omitempty"` // see Identity.Account
}

// State returns the state of r at the given time, such as wire.ApprovalPending.
func (r *Request) State(now int64) string {
	switch {
	case r.Closed != "":
		return r.Closed
	case now >= r.Expires:
		return wire.ApprovalExpired
	case len(r.Approvals) < r.Required:
		return wire.ApprovalPending
	}
	return wire.ApprovalApproved
}

// Open reports whether r is pending or approved.
func (r *Request) Open(now int64) bool { return r.Closed == "" && now < r.Expires }

// Approved reports whether r, which may be nil, can be used.
func (r *Request) Approved(now int64) bool { return r != nil && r.State(now) == wire.ApprovalApproved }

// Covers reports whether r, which may be nil, lists the digest or has already counted it.
func (r *Request) Covers(digest string) bool {
	if r == nil {
		return false
	}
	return slices.Contains(r.Digests, digest) || slices.Contains(r.Used, digest)
}

// Completed reports whether r has served its purpose. A number of signatures is only an upper limit, so the requester
// doesn't have to use all of them.
func (r *Request) Completed(now int64) bool {
	state := r.State(now)
	if len(r.Used) == 0 || state == wire.ApprovalDenied {
		return false
	}
	if r.Signatures == 0 {
		return len(r.Used) == len(r.Digests)
	}

	endedByRequester := r.ClosedBy != nil && r.ClosedBy.Name == r.Requester.Name
	return len(r.Used) == r.Signatures || endedByRequester || state == wire.ApprovalExpired
}

// checkNewApproval returns an error unless the voter can add an approval to the open request r.
func (r *Request) checkNewApproval(voter *Identity) error {
	// The requester's auth method doesn't matter, because one person may be able to log in at several.
	isRequester := strings.EqualFold(voter.Name, r.Requester.Name) || voter.hasAccount(r.Requester.Account)
	nameApproved := slices.ContainsFunc(r.Approvals, func(d Decision) bool { return d.Name == voter.Name })
	accountApproved := slices.ContainsFunc(r.Approvals, func(d Decision) bool { return voter.hasAccount(d.Account) })

	switch {
	case isRequester:
		return stateerr.ErrOwnRequest
	case nameApproved:
		return stateerr.ErrApprovedTwice
	case accountApproved:
		return stateerr.ErrAccountApproved
	case len(r.Approvals) >= r.Required:
		return stateerr.ErrFullyApproved
	}
	return nil
}

// checkApprover returns a refusal unless i is one of the rule's approvers.
func (i *Identity) checkApprover(rule *Rule) error {
	switch {
	case i.AuthMount != rule.AuthMount || i.Role != rule.Role:
		return stateerr.ErrApproverLogin
	case !slices.Contains(rule.Approvers, i.Name):
		return stateerr.ErrNotApprover
	case i.Trust != rule.Trust:
		return stateerr.ErrApproverTrust
	}
	return nil
}
