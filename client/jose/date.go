package jose

import "strconv"

// MaxDate is the largest Date, in Unix seconds. Larger integers lose precision in JSON parsers that
// use float64.
const MaxDate = 1 << 53

// maxDateText is the maximum length of a date's JSON number.
const maxDateText = 64

// Date is a NumericDate (RFC 7519, section 2): Unix seconds with an optional fraction. The zero
// Date represents an absent claim.
type Date struct {
	seconds  int64 // Unix time, rounded down to whole seconds
	fraction bool  // whether the date has a non-zero fraction of a second
	set      bool
}

// DateOf returns the Date for a Unix time.
func DateOf(unix int64) Date { return Date{seconds: unix, set: true} }

// Set reports whether the date was present in the token.
func (d Date) Set() bool { return d.set }

// Unix returns the date truncated to whole seconds, or 0 if it is absent.
func (d Date) Unix() int64 { return d.seconds }

// reached reports whether the Unix time now is at or after d.
func (d Date) reached(now int64) bool {
	if d.fraction {
		return now > d.seconds
	}
	return now >= d.seconds
}

// parseDate parses a valid JSON value as a NumericDate between 0 and MaxDate. It accepts any JSON
// number syntax (1500000000.0 equals 1.5e9) and works in decimal to avoid rounding.
func parseDate(raw []byte) (Date, bool) {
	if len(raw) == 0 || len(raw) > maxDateText || raw[0] < '0' || raw[0] > '9' {
		return Date{}, false
	}
	whole, rest := digits(raw)
	var frac []byte
	if len(rest) > 0 && rest[0] == '.' {
		frac, rest = digits(rest[1:])
	}
	point := len(whole) // number of digits before the decimal point
	if len(rest) > 0 && (rest[0] == 'e' || rest[0] == 'E') {
		exp, err := strconv.Atoi(string(rest[1:]))
		if err != nil || exp < -9999 || exp > 9999 {
			return Date{}, false
		}
		point, rest = point+exp, nil
	}
	if len(rest) != 0 {
		return Date{}, false
	}
	d := Date{set: true}
	at := 0
	for _, part := range [2][]byte{whole, frac} {
		for _, c := range part {
			if at >= point {
				d.fraction = d.fraction || c != '0'
			} else if d.seconds = d.seconds*10 + int64(c-'0'); d.seconds > MaxDate {
				return Date{}, false
			}
			at++
		}
	}
	for ; at < point && d.seconds > 0; at++ {
		if d.seconds *= 10; d.seconds > MaxDate {
			return Date{}, false
		}
	}
	if d.seconds == MaxDate && d.fraction {
		return Date{}, false
	}
	return d, true
}

func digits(b []byte) (head, tail []byte) {
	i := 0
	for i < len(b) && b[i] >= '0' && b[i] <= '9' {
		i++
	}
	return b[:i], b[i:]
}
