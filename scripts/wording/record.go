package wording

import (
	"regexp"
	"slices"
	"strings"
)

// masked stands for a word that may vary.
const masked = `\S+`

var (
	// wordPattern finds words, which include paths, URLs, times, and tokens, without the punctuation around them.
	wordPattern = regexp.MustCompile(`[\w/+=~%]([\w/+=~%.:@?&#-]*[\w/+=~%-])?`)
	// plainPart matches an ordinary word or an abbreviation.
	plainPart = regexp.MustCompile(`^([A-Z]?[a-z]{0,15}|[A-Z]{1,10}s?)$`)
	// padding matches the spaces between a table's columns, whose number depends on the other rows.
	padding = regexp.MustCompile(`  +`)
	// escape matches a backslash and the character that it escapes.
	escape = regexp.MustCompile(`\\(\W)|\\\w`)
)

// record returns a regular expression for the line of text that has the most in common with key and its previous
// expression. It returns "" if it can't tell which line is meant, or if that line has nothing but masked words.
func record(text, key, previous string) string {
	known := wordPattern.FindAllString(escape.ReplaceAllString(previous, "$1"), -1)
	hints := slices.Concat(known, strings.Split(key[1:], "-"))
	lines := strings.Split(strings.Trim(text, "\n"), "\n")
	best, bestScore := "", 0
	if len(lines) == 1 {
		best = lines[0]
	}
	for _, line := range lines {
		score := 0
		for _, word := range slices.Compact(slices.Sorted(slices.Values(wordPattern.FindAllString(line, -1)))) {
			if slices.Contains(hints, word) {
				score += len(word) // a long word says more than "the" does
			}
		}
		if score > bestScore {
			best, bestScore = line, score
		}
	}

	var kept bool
	expression := wordPattern.ReplaceAllStringFunc(strings.ToValidUTF8(best, "\x00"), func(word string) string {
		if !slices.Contains(known, word) && !isPlain(word) {
			return "\x00"
		}
		kept = true
		return word
	})
	if !kept {
		return ""
	}
	expression = strings.ReplaceAll(regexp.QuoteMeta(expression), "\x00", masked)
	expression = padding.ReplaceAllString(expression, " +")
	if strings.HasPrefix(previous, "^") {
		expression = "^" + expression
	}
	if strings.HasSuffix(previous, "$") {
		expression += "$"
	}
	return expression
}

// isPlain reports whether word is an ordinary word, or a name such as max_ttl or transit/keys/web that consists of them.
func isPlain(word string) bool {
	parts := strings.FieldsFunc(word, func(r rune) bool { return strings.ContainsRune("/._-", r) })
	return !slices.ContainsFunc(parts, func(part string) bool { return !plainPart.MatchString(part) })
}

// merge combines the expressions that differ in at most a quarter of their words, as they do when several cases get
// one message with different names in it. The result doesn't depend on the order of expressions.
func merge(expressions []string) (merged []string) {
next:
	for _, expression := range slices.Compact(slices.Sorted(slices.Values(expressions))) {
		words := strings.Split(expression, " ")
		for i, other := range merged {
			common, different := strings.Split(other, " "), 0
			if len(common) != len(words) {
				continue
			}
			for j := range common {
				if common[j] != words[j] {
					common[j] = masked
					different++
				}
			}
			if different <= len(words)/4 {
				merged[i] = strings.Join(common, " ")
				continue next
			}
		}
		merged = append(merged, expression)
	}
	return merged
}
