package kubeauth

import (
	"errors"
	"maps"
	"slices"

	"github.com/go-json-experiment/json"
)

// selector is a Kubernetes LabelSelector as a list of requirements, which must all be met.
type selector []requirement

type requirement struct {
	Key      string   `json:"key"`
	Operator string   `json:"operator"`
	Values   []string `json:"values"`
}

// parseSelector reads a LabelSelector in JSON. It refuses unknown members, since a misspelt one would
// widen the selection.
func parseSelector(text string) (selector, error) {
	var given struct {
		MatchLabels      map[string]string `json:"matchLabels"`
		MatchExpressions selector          `json:"matchExpressions"`
	}
	if json.Unmarshal([]byte(text), &given, json.RejectUnknownMembers(true)) != nil {
		return nil, errors.New("expected JSON with matchLabels or matchExpressions, such as {\"matchLabels\": " +
			"{\"team\": \"shop\"}}; YAML is not supported")
	}
	s := given.MatchExpressions
	for _, key := range slices.Sorted(maps.Keys(given.MatchLabels)) {
		s = append(s, requirement{key, "In", []string{given.MatchLabels[key]}})
	}
	if len(s) == 0 {
		return nil, errors.New("it is empty; to allow every namespace, set bound_service_account_namespaces to \"*\"")
	}
	for _, r := range s {
		takesValues, known := map[string]bool{"In": true, "NotIn": true, "Exists": false, "DoesNotExist": false}[r.Operator]
		if r.Key == "" || !known || takesValues != (len(r.Values) != 0) {
			return nil, errors.New("each expression needs a key and an operator: In or NotIn (with values), or " +
				"Exists or DoesNotExist (without values)")
		}
	}
	return s, nil
}

func (s selector) matches(labels map[string]string) bool {
	for _, r := range s {
		if !r.matches(labels) {
			return false
		}
	}
	return true
}

func (r requirement) matches(labels map[string]string) bool {
	value, exists := labels[r.Key]
	listed := exists && slices.Contains(r.Values, value)

	switch r.Operator {
	case "In":
		return listed
	case "NotIn":
		return !listed
	case "Exists":
		return exists
	case "DoesNotExist":
		return !exists
	}
	return false
}
