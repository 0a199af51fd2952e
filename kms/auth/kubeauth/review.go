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

// review asks for a TokenReview (authentication.k8s.io/v1) of the caller's token.
func (a *api) review(ctx context.Context, audience string) (user, error) {
	var out struct {
		Status *struct {
			Authenticated bool     `json:"authenticated"`
			User          user     `json:"user"`
			Audiences     []string `json:"audiences"`
			Error         string   `json:"error"`
		} `json:"status"`
	}
	status, err := a.call(ctx, http.MethodPost, "/apis/authentication.k8s.io/v1/tokenreviews", map[string]any{
		"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": map[string]any{"token": a.jwt.Reveal(), "audiences": []string{audience}},
	}, &out)
	switch {
	case status == http.StatusUnauthorized && a.bearer.kind == byCaller:
		return user{}, fmt.Errorf("%w: it is not valid, or the mount lacks token_reviewer_jwt, without which %s", err, callerNeeds)
	case status == http.StatusUnauthorized:
		return user{}, noVerdict{fmt.Errorf("%w: it has expired, or is not for this API server", err)}
	case status == http.StatusForbidden:
		return user{}, noVerdict{fmt.Errorf("%w: bind the ClusterRole system:auth-delegator to its service account", err)}
	case err != nil:
		return user{}, noVerdict{err}
	case out.Status == nil:
		return user{}, noVerdict{errors.New("the answer is no TokenReview")}
	case !out.Status.Authenticated:
		return user{}, fmt.Errorf("the API server refuses the token: %s", a.scrub(out.Status.Error))
	case !slices.Contains(out.Status.Audiences, audience): // an authenticator that knows no audiences has accepted it
		return user{}, fmt.Errorf("the API server does not confirm the audience %q", audience)
	}
	return out.Status.User, nil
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
