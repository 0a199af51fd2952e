package wire

import (
	"strconv"
	"strings"
	"time"
)

// Duration is a non-negative duration that decodes from whole seconds (a number or decimal string),
// a Go duration ("1h30m", "500ms") or days ("30d"). Null and "" are the same as an absent field.
type Duration struct {
	Value time.Duration
	Set   bool
}

// DurationOf returns a Duration that is set to d.
func DurationOf(d time.Duration) Duration { return Duration{Value: d, Set: true} }

// IsZero reports whether the field was absent, for omitzero.
func (d Duration) IsZero() bool { return !d.Set }

// UnmarshalJSON returns [ErrWantDuration] for unsupported forms, negative values and values over
// 292 years.
func (d *Duration) UnmarshalJSON(raw []byte) error {
	text, kind, err := scalar(raw)
	if err != nil || (kind != '0' && kind != '"' && kind != 'n') {
		return ErrWantDuration
	}
	*d = Duration{}
	if kind == 'n' || text == "" {
		return nil
	}
	v, err := ParseDuration(text)
	if err != nil {
		return err
	}
	*d = Duration{Value: v, Set: true}
	return nil
}

// MarshalJSON writes a number if d is a whole number of seconds, and a Go duration string
// otherwise. It writes null for an absent value.
func (d Duration) MarshalJSON() ([]byte, error) {
	switch {
	case !d.Set:
		return []byte("null"), nil
	case d.Value%time.Second == 0:
		return strconv.AppendInt(nil, int64(d.Value/time.Second), 10), nil
	}
	return []byte(`"` + d.Value.String() + `"`), nil
}

// ParseDuration parses the string forms of [Duration], or returns [ErrWantDuration].
func ParseDuration(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	if n, ok := wholeNumber(text); ok {
		return scaled(n, time.Second)
	}
	if days, ok := strings.CutSuffix(text, "d"); ok {
		n, ok := wholeNumber(days)
		if !ok {
			return 0, ErrWantDuration
		}
		return scaled(n, 24*time.Hour)
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, ErrWantDuration
	}
	return d, nil
}

func scaled(n int64, unit time.Duration) (time.Duration, error) {
	const longest = int64(1<<63 - 1)
	if n < 0 || n > longest/int64(unit) {
		return 0, ErrWantDuration
	}
	return time.Duration(n) * unit, nil
}
