package audit

import (
	"strconv"
	"time"
)

// maxNames limits the number of distinct names in a tally. Further names are counted under "other".
const maxNames = 32

// tally counts events by name, for up to maxNames distinct names. The zero value is ready to use.
type tally map[string]int64

func (t *tally) add(name string, n int64) {
	if *t == nil {
		*t = make(tally)
	}
	if _, known := (*t)[name]; name == "" || !known && len(*t) >= maxNames {
		name = "other"
	}
	(*t)[name] += n
}

// fields returns the counts and the time of the first event as record fields.
func (t tally) fields(since time.Time) map[string]string {
	m := map[string]string{"since": since.UTC().Format(time.RFC3339Nano)}
	for name, n := range t {
		if name == "since" {
			name = "other since" // do not overwrite the "since" timestamp
		}
		m[name] = strconv.FormatInt(n, 10)
	}
	return m
}
