//go:build linux || darwin

package config

import "testing"

func TestConnectionLimitsFitTheFileLimit(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		files, total, perSource int
		want                    int
		warns, fails            bool
	}{
		"the default fits":               {files: 4352, want: 4096},
		"one file is missing":            {files: 4351, want: 4095, warns: true},
		"a common low limit":             {files: 1024, want: 768, warns: true},
		"a very low limit":               {files: 256, want: 128, warns: true},
		"a setting fits":                 {files: 1024, total: 768, want: 768},
		"a setting is too high":          {files: 1024, total: 4096, want: 4096, warns: true},
		"a raised setting is too high":   {files: 1024, total: 4097, want: 4097, fails: true},
		"only the source's limit is set": {files: 1024, perSource: 2000, want: 2000, warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := Listener{MaxConnections: test.total, MaxPerSource: test.perSource}
			warning := l.limitConnections(test.files)
			err := l.checkConnections(test.files)

			if l.MaxConnections != test.want {
				t.Errorf("max_connections is %d, want %d", l.MaxConnections, test.want)
			}
			if (warning != nil) != test.warns {
				t.Errorf("got the warning %v, want one: %t", warning, test.warns)
			}
			if (err != nil) != test.fails {
				t.Errorf("got the error %v, want one: %t", err, test.fails)
			}
		})
	}
}
