package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// ErrNotApproved is returned by [Transit.AwaitApproval] for a request that can no longer be approved or used.
var ErrNotApproved = errors.New("the request is not approved")

// ReadApprovalRule returns a key's approval rule. If the key has none, the error has the code [wire.NotFound].
func (t Transit) ReadApprovalRule(ctx context.Context, key string) (wire.ApprovalRule, error) {
	return belowKey[wire.ApprovalRule](ctx, t, nil, key, "approval-rule")
}

// SetApprovalRule adds or replaces a key's approval rule. A change that weakens the rule fails with
// [wire.ApprovalRequired] until a request for exactly that rule is approved.
func (t Transit) SetApprovalRule(
	ctx context.Context, key string, rule wire.ApprovalRuleRequest,
) (wire.ApprovalRule, error) {
	return belowKey[wire.ApprovalRule](ctx, t, rule, key, "approval-rule")
}

// RecoverApprovalRule replaces a key's approval rule without approval. It needs a root token that was generated from
// the shares within the last hour, and after the rule was last changed.
func (t Transit) RecoverApprovalRule(
	ctx context.Context, key string, rule wire.ApprovalRuleRequest,
) (wire.ApprovalRule, error) {
	return belowKey[wire.ApprovalRule](ctx, t, rule, key, "approval-rule", "recover")
}

// RemoveApprovalRule removes a key's approval rule. It fails with [wire.ApprovalRequired] until a request to remove
// the rule is approved.
func (t Transit) RemoveApprovalRule(ctx context.Context, key string) error {
	path, err := t.path("keys", key, "approval-rule")
	if err != nil {
		return err
	}
	return t.c.run(ctx, call{method: http.MethodDelete, path: path, mutates: true})
}

// RequestApproval asks a key's approvers to allow signatures, or a change to the key's rule. Once they have approved,
// sign or change the rule with the usual methods.
func (t Transit) RequestApproval(ctx context.Context, key string, req wire.ApprovalRequest) (wire.Approval, error) {
	return belowKey[wire.Approval](ctx, t, req, key, "approvals")
}

// ReadApproval returns one request.
func (t Transit) ReadApproval(ctx context.Context, key, id string) (wire.Approval, error) {
	return belowKey[wire.Approval](ctx, t, nil, key, "approvals", id)
}

// ListApprovals returns a key's open requests and its most recent closed ones.
func (t Transit) ListApprovals(ctx context.Context, key string) (wire.ApprovalList, error) {
	return belowKey[wire.ApprovalList](ctx, t, nil, key, "approvals")
}

// OpenApprovals returns the pending and approved requests of all keys whose requests the caller may list.
func (s Sys) OpenApprovals(ctx context.Context) (wire.ApprovalList, error) {
	return fetch[wire.ApprovalList](ctx, s.c, call{method: http.MethodGet, path: "sys/approvals"})
}

// Approve adds the caller's approval to a pending request. The comment may be empty.
func (t Transit) Approve(ctx context.Context, key, id, comment string) (wire.Approval, error) {
	return t.decide(ctx, key, id, "approve", comment)
}

// DenyApproval closes a pending or approved request. The caller must be an approver.
func (t Transit) DenyApproval(ctx context.Context, key, id, comment string) (wire.Approval, error) {
	return t.decide(ctx, key, id, "deny", comment)
}

// CancelApproval closes a request, unless it is closed already. The caller must be the requester, or have sudo.
func (t Transit) CancelApproval(ctx context.Context, key, id, comment string) (wire.Approval, error) {
	return t.decide(ctx, key, id, "cancel", comment)
}

func (t Transit) decide(ctx context.Context, key, id, decision, comment string) (wire.Approval, error) {
	req := wire.ApprovalDecisionRequest{Comment: wire.StringOf(comment)}
	return belowKey[wire.Approval](ctx, t, req, key, "approvals", id, decision)
}

// AwaitApproval polls a request until it is no longer pending, or until ctx ends. If the request is closed, it returns
// the request along with [ErrNotApproved]. Each poll is retried like any other read, and its error ends the wait.
func (t Transit) AwaitApproval(ctx context.Context, key, id string) (wire.Approval, error) {
	for wait := 250 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		request, err := t.ReadApproval(ctx, key, id)
		if err != nil || request.State == wire.ApprovalApproved {
			return request, err
		}
		if request.State != wire.ApprovalPending {
			return request, fmt.Errorf("%w: its state is %s", ErrNotApproved, oneLine(request.State))
		}
		select {
		case <-ctx.Done():
			return request, whyEnded(ctx)
		case <-time.After(wait):
		}
	}
}

// belowKey writes body to an endpoint below keys/, or reads the endpoint if body is nil.
func belowKey[T any](ctx context.Context, t Transit, body any, names ...string) (out T, err error) {
	cl := call{method: http.MethodGet}
	if body != nil {
		cl = call{method: http.MethodPost, body: body, mutates: true}
	}
	if cl.path, err = t.path(append([]string{"keys"}, names...)...); err != nil {
		return out, err
	}
	return fetch[T](ctx, t.c, cl)
}

// Client returns the client through which t makes its calls. A program that waits for approval can use it to keep its
// token alive.
func (t Transit) Client() *Client { return t.c }
