package field

import "testing"

func FuzzCanonicalBound(f *testing.F) {
	for _, s := range []string{"10.0.0.0/8", "10.1.2.3", " ::1", "fe80::1%eth0", "::ffff:10.0.0.0/104", "10.1.2.3/8", "0.0.0.0/0", "300.0.0.1"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		once, err := CanonicalBound(text)
		if err != nil {
			return
		}
		if twice, err := CanonicalBound(once); err != nil || twice != once {
			t.Errorf("%q → %q → %q, %v", text, once, twice, err)
		}
	})
}
