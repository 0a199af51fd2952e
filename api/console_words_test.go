package api

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The console's audit rows say in words what every route does.
func TestEveryOperationHasWordsInTheConsole(t *testing.T) {
	t.Parallel()
	const file = "console/static/screens/audit/words.js"
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	has := func(operation string) bool { return strings.Contains(string(source), `"`+operation+`": "`) }
	method := regexp.MustCompile(`^auth/[^/]+`)
	for _, r := range slices.Concat(allRoutes(newServer(t)), documentRoutes()) {
		if !has(r.action) && !has(method.ReplaceAllString(r.action, "auth/*")) {
			t.Errorf("%s has no phrase for %s (%s %s)", file, r.action, r.methods, r.pattern)
		}
	}
}
