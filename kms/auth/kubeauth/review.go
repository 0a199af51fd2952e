package kubeauth

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
)

// noVerdict marks an error that says nothing about the token: the API server is out of reach, or does
// not let the node ask.
type noVerdict struct{ error }

// user is whom a token authenticates.
type user struct {
	Username string              `json:"username"`
	UID      string              `json:"uid"`
	Extra    map[string][]string `json:"extra"`
}

// reviewStatus is the API server's verdict in a TokenReview.
type reviewStatus struct {
	Authenticated bool     `json:"authenticated"`
	User          user     `json:"user"`
	Audiences     []string `json:"audiences"`
	Error         string   `json:"error"`
}

// review asks for a TokenReview (authentication.k8s.io/v1) of the caller's token.
func (a *api) review(ctx context.Context, audience string) (user, error) {
	in := map[string]any{
		"apiVersion": "authentication.k8s.io/v1",
		"kind":       "TokenReview",
		"spec":       map[string]any{"token": a.jwt.Reveal(), "audiences": []string{audience}},
	}
	var out struct {
		Status *reviewStatus `json:"status"`
	}
	status, err := a.call(ctx, http.MethodPost, "/apis/authentication.k8s.io/v1/tokenreviews", in, &out)
	if err != nil {
		return user{}, a.reviewError(status, err)
	}

	if err := a.checkReview(out.Status, audience); err != nil {
		return user{}, err
	}
	return out.Status.User, nil
}

// reviewError decides whether a failed request is a verdict on the caller's token. It is one only if the API server
// rejected that token as the request's bearer.
func (a *api) reviewError(status int, err error) error {
	switch {
	case status == http.StatusUnauthorized && a.bearer.kind == byCaller:
		return fmt.Errorf("%w: it is not valid, or the mount lacks token_reviewer_jwt, without which %s",
			err, callerNeeds)
	case status == http.StatusUnauthorized:
		return noVerdict{fmt.Errorf("%w: it has expired, or is not for this API server", err)}
	case status == http.StatusForbidden:
		return noVerdict{fmt.Errorf("%w: bind the ClusterRole system:auth-delegator to its service account", err)}
	}
	return noVerdict{err}
}

// checkReview decides whether a TokenReview authenticates the token for the role's audience. For a login, this takes
// the place of a policy check (invariant 2: nothing happens without a policy check).
func (a *api) checkReview(review *reviewStatus, audience string) error {
	switch {
	case review == nil:
		return noVerdict{errors.New("the answer is no TokenReview")}
	case !review.Authenticated:
		return fmt.Errorf("the API server refuses the token: %s", a.scrub(review.Error))
	case !slices.Contains(review.Audiences, audience): // an authenticator that knows no audiences has accepted it
		return fmt.Errorf("the API server does not confirm the audience %q", audience)
	}
	return nil
}

// checkSubject requires that the review confirms the subject, because the role was compared with the unverified one.
func (a *api) checkSubject(who user, subject string) error {
	if who.Username != subject {
		return fmt.Errorf("the API server takes the token for %q, and not for %q", a.scrub(who.Username), subject)
	}
	return nil
}

// labels returns the labels of a namespace.
func (a *api) labels(ctx context.Context, namespace string) (map[string]string, error) {
	var out struct {
		Metadata struct {
			Name   string            `json:"name"`
			Labels map[string]string `json:"labels"`
		} `json:"metadata"`
	}
	switch status, err := a.call(ctx, http.MethodGet, "/api/v1/namespaces/"+url.PathEscape(namespace), nil, &out); {
	case status == http.StatusForbidden:
		return nil, noVerdict{fmt.Errorf("%w: for a selector, its service account needs the verb get on namespaces", err)}
	case err != nil:
		return nil, noVerdict{err}
	case out.Metadata.Name != namespace: // no labels would satisfy NotIn
		return nil, noVerdict{errors.New("the answer is not the namespace")}
	}
	return out.Metadata.Labels, nil
}
