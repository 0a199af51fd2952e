// Package whocan finds the policies, roles, applications, and tokens that can use a key, an issuer, or a profile.
//
// It never interprets a policy rule. It lists the requests that use the object, and asks policy.Caller.Allow
// about each of them, as the gate does. It keeps no index, and doesn't fill the ACL cache of real requests.
//
// Invariant: an operation is listed for a set of policies exactly if the gate would allow one of its requests.
// A test in package api checks this against the route table, and lists the routes that are left out.
//
// Start reading at [Service.Lookup]. target.go lists the requests, and evaluate.go applies policies to them.
// creation.go finds the access that callers can gain with other credentials, and logins.go and signers.go list the
// requests that yield a login's credential. A test in package api requires every route that issues a credential to be
// either followed or left out for a stated reason.
package whocan
