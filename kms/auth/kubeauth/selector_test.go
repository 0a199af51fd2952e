package kubeauth

import "testing"

func TestSelector(t *testing.T) {
	t.Parallel()
	const matches, differs, refused = "matches", "differs", "refused"
	expression := func(members string) string { return `{"matchExpressions": [{` + members + `}]}` }
	for text, want := range map[string]string{
		`{"matchLabels": {"team": "shop", "empty": ""}}`: matches,
		`{"matchLabels": {"team": "shop", "other": ""}}`: differs,

		`{"matchLabels": {"team": "shop"}, "matchExpressions": [{"key": "other", "operator": "Exists"}]}`: differs,

		expression(`"key": "team", "operator": "In", "values": ["a", "shop"]`): matches,
		expression(`"key": "team", "operator": "NotIn", "values": ["shop"]`):   differs,
		expression(`"key": "other", "operator": "NotIn", "values": ["shop"]`):  matches,
		expression(`"key": "empty", "operator": "Exists"`):                     matches,
		expression(`"key": "empty", "operator": "DoesNotExist"`):               differs,
		expression(`"key": "team", "operator": "NotIn"`):                       refused,
		expression(`"key": "team", "operator": "in", "values": ["shop"]`):      refused,
		expression(`"operator": "DoesNotExist"`):                               refused,

		`{"matchLabels": {"team": "shop"}, "matchExpression": []}`: refused,

		"{}": refused, "null": refused, "team=shop": refused, "matchLabels:\n  team: shop": refused,
	} {
		got := refused
		if s, err := parseSelector(text); err == nil {
			got = map[bool]string{true: matches, false: differs}[s.matches(map[string]string{"team": "shop", "empty": ""})]
		}
		if got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestNamesOfThePodsOwnServer(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "fd00::1")
	t.Setenv("KUBERNETES_SERVICE_PORT", "443")
	p := ownPod()
	for host, want := range map[string]bool{
		"https://[fd00::1]": true, "https://Kubernetes.default.svc:443/": true, "https://kubernetes.default.svc.cluster.local": true,
		"https://[fd00::1]:10250": false, "http://kubernetes.default.svc:443": false, "https://kubernetes.default.svc.example": false,
		"https://kubernetes.default.svc/api/v1/namespaces/a/pods/b/proxy": false,
	} {
		if p.isOwnServer(host) != want {
			t.Errorf("%s: want %v", host, want)
		}
	}
}
