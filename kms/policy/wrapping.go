package policy

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Names of the attributes that require response wrapping.
const (
	minWrappingTTL = "min_wrapping_ttl"
	maxWrappingTTL = "max_wrapping_ttl"
)

// Wrapping holds a rule's limits on the TTL of a wrapped response. Zero means no limit. As in Vault,
// either limit also refuses requests that do not ask for wrapping.
type Wrapping struct{ Min, Max time.Duration }

// Allows reports whether a request may ask for this TTL, where 0 means no wrapping.
func (w Wrapping) Allows(ttl time.Duration) bool {
	return w == Wrapping{} || ttl > 0 && ttl >= w.Min && (w.Max == 0 || ttl <= w.Max)
}

// String describes the TTLs that w allows, as the end of a sentence.
func (w Wrapping) String() string {
	switch {
	case w.Max == 0:
		return fmt.Sprintf("at least %v", w.Min)
	case w.Min == 0:
		return fmt.Sprintf("at most %v", w.Max)
	}
	return fmt.Sprintf("at least %v and at most %v", w.Min, w.Max)
}

// merge combines the limits of two rules for one pattern. As in Vault, the lower of each wins.
func (w Wrapping) merge(o Wrapping) Wrapping {
	lower := func(a, b time.Duration) time.Duration { return cmp.Or(min(a, b), a, b) }
	return Wrapping{lower(w.Min, o.Min), lower(w.Max, o.Max)}
}

// attributes returns w as lines of a path block.
func (w Wrapping) attributes() (lines string) {
	if w.Min != 0 {
		lines += fmt.Sprintf("  %s = %q\n", minWrappingTTL, w.Min)
	}
	if w.Max != 0 {
		lines += fmt.Sprintf("  %s = %q\n", maxWrappingTTL, w.Max)
	}
	return lines
}

// UsesWrapping reports whether the policy's text names a wrapping limit, even one of zero. Builds
// without response wrapping cannot parse such a text.
func (p *Policy) UsesWrapping() bool { return p.wrapping != nil }

// UnmetWrapping returns the limits that refuse a request for path with the given wrapping TTL. ok is
// false if none do. The limits on an alias's original path count too; see originalPath. None apply
// to the logout of a console session.
func (c Caller) UnmetWrapping(path string, need Capability, ttl time.Duration) (w Wrapping, ok bool) {
	if c.Root || c.ACL == nil || !c.ACL.wrapping || path == sessionPath && need == Delete {
		return Wrapping{}, false
	}
	for ; path != ""; path, need = originalPath(path, need) {
		if g := c.ACL.findFor(path, need); g != nil && !g.wrapping.Allows(ttl) {
			return g.wrapping, true
		}
	}
	return Wrapping{}, false
}

// setWrapping parses the value of a wrapping attribute, found at the given byte offset, into w.
func (p *parser) setWrapping(w *Wrapping, at int, name, value string) error {
	ttl, ok := parseTTL(value)
	if !ok {
		return p.errorAt(at, `%s must be whole seconds or a duration such as "90s", "1h" or "7d"`, name)
	}
	if name == minWrappingTTL {
		w.Min = ttl
	} else {
		w.Max = ttl
	}
	if p.wrapping == nil {
		p.wrapping = map[string]Wrapping{}
	}
	if w.Max != 0 && w.Max < w.Min {
		return p.errorAt(at, "%s cannot be less than %s", maxWrappingTTL, minWrappingTTL)
	}
	return nil
}

func parseTTL(text string) (time.Duration, bool) {
	number, unit := text, time.Second
	if days, ok := strings.CutSuffix(text, "d"); ok {
		number, unit = days, 24*time.Hour
	}
	if n, err := strconv.ParseUint(number, 10, 63); err == nil {
		return time.Duration(n) * unit, n <= uint64((1<<63-1)/unit)
	}
	ttl, err := time.ParseDuration(text)
	return ttl, err == nil && ttl >= 0
}

// wrappingTTL parses the rest of a wrapping attribute after its name. Its value is the only place
// where a policy may have a number, so the lexer does not know numbers.
func (h *hclReader) wrappingTTL(w *Wrapping, name string) error {
	if h.tok.kind != '=' {
		return h.unexpected(name + " must be followed by =")
	}
	if err := h.skipSpace(); err != nil {
		return err
	}
	at := h.next
	for h.next < len(h.text) && (isLetter(h.text[h.next]) || strings.IndexByte("0123456789-.", h.text[h.next]) >= 0) {
		h.next++
	}
	value := h.text[at:h.next]
	if value == "" {
		if err := h.advance(); err != nil {
			return err
		}
		value = h.tok.text
	} else if strings.Trim(value, "0123456789") != "" || len(value) > 1 && value[0] == '0' { // HCL 1 reads 010 as octal
		value = ""
	}
	if err := h.setWrapping(w, at, name, value); err != nil {
		return err
	}
	return h.endItem()
}

// wrappingTTL parses the value of a wrapping attribute.
func (j *jsonReader) wrappingTTL(w *Wrapping, name string) error {
	at, tok, err := j.next()
	if err != nil {
		return err
	}
	value, quoted := tok.(string)
	if !quoted {
		value = j.text[at:j.dec.InputOffset()]
	}
	return j.setWrapping(w, at, name, value)
}
