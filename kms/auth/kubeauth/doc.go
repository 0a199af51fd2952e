// Package kubeauth is the auth method kubernetes. Its credential is the token of a service account, which
// the cluster's API server judges in a TokenReview.
//
// It trusts nothing that it reads in a token: that serves only to refuse without a review. It sends the
// token of the node's own Pod to no server but that Pod's API server.
//
// Every login and every renewal rests on one review of its own, for the audience of the role.
//
// Start reading at [Service.Login], then review.go.
package kubeauth
