package rest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The declarations must give every route the behavior that the server infers from its name, path, and timeout.
func TestDeclarationsMatchInferredBehavior(t *testing.T) {
	t.Parallel()
	for _, r := range routeTable("/") {
		same := func(what string, declared, inferred any) {
			if declared != inferred {
				t.Errorf("%s %s: %s is declared as %v, but inferred as %v", r.Methods, r.Path, what, declared, inferred)
			}
		}
		is := func(names ...string) bool { return slices.Contains(names, r.Operation) }

		same("a write", r.HandledAsWrite(), r.Timeout != QuickTimeout)
		same("a long request", r.HandledAsWrite(), r.Timeout > QuickTimeout)
		same("unsafe to retry", r.Effect != NoWrite, r.Timeout != QuickTimeout || is("jwt/verify", "jwt/decrypt"))
		same("Streams", r.Streams, r.Timeout == StreamTimeout)
		same("NodeLocal", r.NodeLocal, r.nodeSpecific())
		same("wrappable", r.Wrapping != NeverWrap, r.Wrappable())
		same("ReplacesWrapped", r.Wrapping == ReplacesWrapped, is("sys/wrapping/unwrap", "sys/wrapping/rewrap"))
		same("SecretBody", r.SecretBody, is("sys/wrapping/wrap"))
		same("IgnoresIdempotencyKey", r.IgnoresIdempotencyKey, r.Auth == ByShares)
		same("under policy", r.Auth != Public || r.HandlerChecksPolicy, capabilitiesFor("GET", r) != 0)
		same("YieldsWrites", r.YieldsWrites, shadowsAuditDevice(r.FullPath()))
		same("UncheckedName", r.LastVariable == UncheckedName, strings.Contains(r.Path, "{policy}"))

		_, advice, _ := strings.Cut(r.tooLarge().Error(), "; ")
		same("TooLargeAdvice", r.TooLargeAdvice, advice)

		f, folds := fold(regexp.MustCompile(`\{(name|prefix|policy|index)\}`).ReplaceAllString(r.Path, "a/b"))
		same("a variable with slashes", r.LastVariable != OneName, folds && f.variable != "mount")

		for method := range strings.FieldsSeq(r.Methods) {
			same("Lists", r.Lists, method == MethodList || strings.HasSuffix(r.Operation, "/list"))
		}
		if !slices.Equal(r.Handler.Responses, []Response{ResponseOf[Nothing]()}) {
			same("DataAtTopLevel", r.DataAtTopLevel, r.Vault && repeatsData(r.Path))
		}
	}
}
