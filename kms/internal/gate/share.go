package gate

import "strings"

// An unseal share (see seal/share.go) has a version byte of 1, six bytes that identify the cluster, a
// 32-bit generation, and 37 more bytes that are nearly all random. The generation is small, so every
// share has a run of zeros at a fixed offset:
//
//	base64  ARjVmUEwDwAAAAECd8+fBGauj2XkDbhL…
//	hex     0118d59941300f00000001058ecd4085…
//
// The checksum is not used, because a share with a typo is as secret as a correct one.
const (
	base64Length, base64Zeros = 64, 10 // the length of a share, and the offset of its four A's
	hexLength, hexZeros       = 96, 14 // the length of a share, and the offset of its seven zeros

	// No share has this many zeros in a row, but padded identifiers do.
	base64Padding, hexPadding = "AAAAAAAAAA", "000000000000"

	maxDamage     = 6 // characters of a share that may be missing or outside its alphabet
	shortestShare = base64Length - maxDamage
)

// shareIn returns the offset of the first text in s that looks like a base64 share or a damaged share, or -1.
func shareIn(s string) int {
	whole := wholeShareIn(s)
	damaged := damagedShareIn(s)

	// If both found the same share, the offset of the whole one is exact.
	damagedComesFirst := damaged >= 0 && damaged+maxDamage < whole
	if whole < 0 || damagedComesFirst {
		return damaged
	}
	return whole
}

// wholeShareIn returns the offset of the first 64 base64 characters that begin with an A and may be a
// share, or -1. Long names have this form too, such as "Acme/PlatformEngineering/…". The characters
// count as a name only if they both lack a share's zeros and read like words.
func wholeShareIn(s string) int {
	for at := 0; at+base64Length <= len(s); at++ {
		run := s[at : at+base64Length]
		if run[0] != 'A' || count(run, isBase64) < base64Length {
			continue
		}
		if count(run, isLower) == 0 { // such as a hash in uppercase hex; don't join its end to the text after it
			at += base64Length - 1
			continue
		}
		if strings.Count(run[base64Zeros-1:base64Zeros+5], "A") >= 2 || oddCapitals(run) >= 6 {
			return at
		}
	}
	return -1
}

// slashedShareIn returns the offset of the first undamaged base64 share that contains a slash, or -1.
func slashedShareIn(s string) int {
	for at := 0; at+base64Length <= len(s); at++ {
		run := s[at : at+base64Length]
		beginsLikeShare := run[0] == 'A' && strings.HasPrefix(run[base64Zeros:], "AAA")
		if beginsLikeShare && strings.Contains(run, "/") && wholeShareIn(run) == 0 {
			return at
		}
	}
	return -1
}

// damagedShareIn returns the approximate offset of the first share that may have lost a few characters,
// or gained some such as a line break, or -1. It finds the share by its zeros, of which one may be wrong.
func damagedShareIn(s string) int {
	for at := 0; at+7 <= len(s); at++ {
		switch s[at] {
		case 'A', '0':
		default:
			continue
		}
		if from := max(0, at-hexZeros); strings.Count(s[max(0, at-1):at+7], "0") >= 6 {
			run := s[from:min(len(s), at-hexZeros+hexLength)]
			if count(run, isHex) >= hexLength-maxDamage && !strings.Contains(run, hexPadding) {
				return from
			}
		}

		from := max(0, at-base64Zeros)
		zeros := strings.Count(s[at:at+5], "A")
		shareWithTypo := zeros == 3 && hasVersion(s[max(0, from-1):min(at, from+3)])
		if zeros < 4 && !shareWithTypo {
			continue
		}
		run := s[from:min(len(s), at-base64Zeros+base64Length)]
		if count(run, isBase64) >= shortestShare && oddCapitals(run) >= 3 && !strings.Contains(run, base64Padding) {
			return from
		}
	}
	return -1
}

// hasVersion reports whether s contains the two characters with which a base64 share begins.
func hasVersion(s string) bool {
	for i := 1; i < len(s); i++ {
		if s[i-1] == 'A' && strings.IndexByte("QRSTUVWXYZabcdef", s[i]) >= 0 {
			return true
		}
	}
	return false
}

// oddCapitals counts the runs of capital letters that are not followed by two lowercase letters, and so
// do not begin a word. A share has about 11, and a name has a few at most.
func oddCapitals(s string) (n int) {
	for i := 0; i+2 < len(s); i++ {
		if isUpper(s[i]) && !isUpper(s[i+1]) && (!isLower(s[i+1]) || !isLower(s[i+2])) {
			n++
		}
	}
	return n
}

func count(s string, is func(byte) bool) (n int) {
	for i := range len(s) {
		if is(s[i]) {
			n++
		}
	}
	return n
}

func isUpper(c byte) bool  { return 'A' <= c && c <= 'Z' }
func isLower(c byte) bool  { return 'a' <= c && c <= 'z' }
func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isHex(c byte) bool    { return isDigit(c) || ('a' <= c && c <= 'f') || ('A' <= c && c <= 'F') }
func isBase64(c byte) bool { return isUpper(c) || isLower(c) || isDigit(c) || c == '+' || c == '/' }
