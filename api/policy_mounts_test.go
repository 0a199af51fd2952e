package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestPolicyCheckTellsOfMountsOnlyThoseWhoMayListThem(t *testing.T) {
	w := newAuthTester(t)
	w.want(204, "", "POST sys/mounts/payroll", rootToken, "", `{"type":"transit"}`)
	w.want(204, "", "POST sys/auth/payroll", rootToken, "", `{"type":"approle"}`)
	plain := w.want(200, "", "POST auth/token/create", rootToken, "", `{"policies":["default"]}`).Auth["client_token"].(string)
	for _, rule := range []string{"payx*", "payroll/sing/web", "auth/payx*", "auth/payroll/rol/web"} {
		body := fmt.Sprintf(`{"policy":"path \"%s\" { capabilities = [\"read\"] }"}`, rule)
		w.want(200, "does nothing", "POST sys/policies/check", rootToken, "", body)
		if r := w.want(200, "", "POST sys/policies/check", plain, "", body); strings.Contains(r.body, "does nothing") {
			t.Errorf("%s: %s", rule, r.body)
		}
	}
}
