// Package node runs the steps that all operations share: authentication, policy, audit and commit.
// It defines no operations itself. Its invariant is that no result is sent without a policy check
// and a durable audit record. Start reading at [Node.Read] and [Node.Write].
//
// # Writing an operation
//
// An operation receives a [Call], describes itself with an [Operation], and does its work in a
// callback. c.View is the immutable state that the call sees. Use it only inside the callback,
// because the checks before the callback may replace it with a newer state. A read:
//
//	var q *authstate.Quota // use it only if err is nil
//	op := node.Operation{Name: "sys/quotas/read", Need: policy.Read | policy.Sudo}
//	err := n.Read(c, op, func(a *gate.Admission) error {
//		q = c.View.Quota(name)
//		return nil
//	})
//
// The callback of a write returns a command, or nil if there is nothing to change:
//
//	op := node.Operation{Name: "sys/quotas/delete", Need: policy.Delete | policy.Sudo}
//	_, err := n.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
//		a.Note("quota", name) // a field of the audit record
//		return &authstate.DeleteQuota{Name: name}, nil
//	})
//	return err // after a success, c.View includes the change
//
// To use a key, set Operation.Action and Key, and give a.Pass() to [Node.OpenKey].
//
// # Helpers for operations
//
//   - Fail early, but after the policy check: [Node.Refuse].
//   - Lock a record for read-modify-write: [Node.LockToWrite].
//   - Declare preconditions to recheck before responding: [Call.ProducesWith], [Call.AcceptsWith],
//     [Call.UsesMount], [Call.SignsUnder], [Call.Require].
//   - Report missing records correctly on a follower (see stale.go): [Call.NoteMissing],
//     [Call.NoteItemError], [Node.NeedsLatest].
//   - Revoke something that is already gone: [Node.AwaitBarrier], [Node.AfterBarrier].
//   - Send a new secret, a long response or a batch: [Node.ConfirmSecret], [Node.Stream],
//     [Call.NextItem].
//   - Wait for CPU time before expensive work: [Call.CPU], [Call.PaceBatch], [Call.ReleaseCPU],
//     [Call.MustFinish], [Call.KeepWaiting], [Node.AcquireKeygen].
//   - Audit a sensitive value: [Node.Hash]; the use of a compromised key: [Call.NoteCompromised].
//   - Audit the settings of an object that grants access: changes.Note.
//   - Make or find a token: [Node.NewBatchToken], [Node.LookupToken].
//   - List objects with their descriptions: [Node.ListDetails], [Listing].
//   - Inspect the request: [Call.Now], [Call.LastUse], [Origin.Source].
//
// # Single steps, for operations that fit neither Read nor Write
//
//   - Change the view: [Node.Fence], [Node.Refresh], [Node.MoveTo], [Call.ReleaseState].
//   - Authorize: [Node.Admit], [Node.Confirm], [Node.ConfirmWaiting].
//   - Detect a repeated request: [Call.Repeated], [Call.EarlierResult].
//   - Commit through n.Proposer: [Call.Authority], [Call.Rights], [Call.MountBasis], [Call.Committed].
//   - Audit: [Node.Finish], [Node.Record], [Node.NewRecord], [Node.Withhold], [Call.WarnUnrecorded].
//
// # For the transport, in request order
//
//   - Start: [Node.Begin], [Node.BeginUnaudited], or [Node.BeginAt] with [BeginOptions].
//   - Before the body: [Node.Identify], or [Call.SetLogin] with a [Login]; then [Node.LimitToken]
//     and [Node.CheckPath].
//   - After the body: [Node.Reauthenticate], [Call.Idempotent]. With no body: [Node.Authenticate].
//   - Respond: [Call.StateIndex], [Call.Everywhere]. If the error satisfies errs.IsStale, start
//     again with BeginOptions.Latest.
//   - Audit requests that reach no operation: [Node.Reject], [Node.Count].
//
// # Lifecycle
//
//   - Start and stop: [Open], [Node.Stop], [Node.Fail], [Node.Fatal].
//   - Background work: [Node.Go], [Node.BeginAsNode], [Node.WakeScheduler].
package node
