package daemon

import "testing"

func TestOnlyASlowServerIsAskedAgainForItsWrappingKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		code            string
		refusals, reads int
		key             string
	}{
		{"overloaded", 2, 3, "pem"},
		{"overloaded", wrappingKeyReads, wrappingKeyReads, ""},
		{"outcome_unknown", 1, 2, "pem"},
		{"no_leader", 1, 2, "pem"},
		{"sealed", 1, 1, ""},
	} {
		reads := 0
		key, err := AwaitWrappingKey(func() (int, []byte, error) {
			if reads++; reads <= c.refusals {
				return 503, []byte(`{"code":"` + c.code + `"}`), nil
			}
			return 200, []byte(`{"data":{"public_key":"pem"}}`), nil
		})
		if key != c.key || reads != c.reads || (err != nil) != (c.key == "") {
			t.Errorf("%+v: got %q after %d reads, %v", c, key, reads, err)
		}
	}
}
