package quota

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/stored"
)

func TestStatesShareTheirQuotas(t *testing.T) {
	a, b := quotaOf("a", 1, sec), quotaOf("b", 1, sec)
	b.Per = stored.QuotaPerToken
	one := compileQuotas(stateWith(t, a, b), nil)
	two := compileQuotas(stateWith(t, b, a), one)
	if len(one.source) != 1 || len(one.token) != 1 || one.source[0] != two.source[0] || one.token[0] != two.token[0] {
		t.Error("quotas that are the same count anew")
	}
	a.Block = 1
	if three := compileQuotas(stateWith(t, a, b), two); three.source[0] == two.source[0] || three.token[0] != two.token[0] {
		t.Error("a quota that changed counts on as it was")
	}
	if compileQuotas(stateWith(t), two) != nil {
		t.Error("no quotas are not nil")
	}
}
