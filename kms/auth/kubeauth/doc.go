// Package kubeauth implements the kubernetes auth method. Its credential is a service account's token, which the
// cluster's API server verifies in a TokenReview.
//
// It never trusts a token's own claims, and uses them only to reject a login before the review. It never sends the
// token of the node's Pod to any server but that Pod's API server.
//
// Every successful login and renewal has its own TokenReview, for the role's audience.
//
// Start reading at [Service.Login], and then read rules.go and review.go.
package kubeauth
