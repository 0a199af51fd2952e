package policy

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Policy size limits, which bound the cost of Parse and Compile on untrusted input.
const (
	MaxText  = 64 << 10 // maximum length of a policy's text, in bytes
	MaxRules = 1024     // maximum number of path blocks in a policy
)

// Policy is a parsed policy: a name and rules. It is immutable, so it may be
// shared. The zero value has no rules.
type Policy struct {
	name  string
	rules []rule // sorted, with one rule per pattern

	wrapping map[string]Wrapping // pattern → limits, for the rules that name any
}

// rule grants capabilities on the paths that match a pattern. A rule with Deny has no other
// capability.
type rule struct {
	pattern string
	caps    Capability
}

// Parse parses a policy in Vault's HCL, or in JSON if the text starts with a brace after any comments.
//
//	path "transit/sign/web" { capabilities = ["update"] }
//	path "transit/keys/*"   { policy = "read" }
//	{"path": {"transit/sign/web": {"capabilities": ["update"]}}}
//
// Values must be string literals; expressions, functions, templates, heredocs and numbers are
// rejected, except for seconds in min_wrapping_ttl and max_wrapping_ttl.
// Vault restrictions that Signet does not enforce, such as allowed_parameters, are also
// rejected, because ignoring them would grant more than intended.
//
// As in Vault, capabilities are merged if a path is repeated or sets both "policy" and
// "capabilities", and deny overrides all others. A path that sets neither attribute grants nothing.
//
// Parse canonicalises name. It returns ErrName or ErrRoot for a bad name and a *SyntaxError, which
// matches ErrInvalid, for bad text.
func Parse(name, text string) (*Policy, error) {
	if err := ValidName(name); err != nil {
		return nil, err
	}
	name, _ = CanonicalName(name) // cannot fail, because ValidName has accepted the name
	p := parser{name: name, text: strings.TrimPrefix(text, "\ufeff")}
	if err := p.checkText(); err != nil {
		return nil, err
	}
	var err error
	if header, isJSON := jsonHeader(p.text); isJSON {
		p.text = blanked(header) + p.text[len(header):]
		err = p.parseJSON()
	} else {
		err = p.parseHCL()
	}
	if err != nil {
		return nil, err
	}
	return &Policy{name: name, rules: mergeRules(p.rules), wrapping: p.wrapping}, nil
}

// parser collects a policy's rules in source order.
type parser struct {
	name  string
	text  string // the policy's text, without any byte order mark
	rules []rule

	wrapping map[string]Wrapping // see Policy; nil until a rule names a limit
}

// checkText rejects text that is too long or could mislead a reviewer: invalid UTF-8, control
// characters, and invisible or line-breaking characters that can make a comment look like a rule.
func (p *parser) checkText() error {
	if len(p.text) > MaxText {
		return p.errorAt(0, "the text is longer than %d bytes", MaxText)
	}
	for i, r := range p.text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(p.text[i:], "\ufffd"):
			return p.errorAt(i, "the text is not UTF-8")
		case r == '\n' || r == '\t':
		case r == '\r':
			if !strings.HasPrefix(p.text[i:], "\r\n") {
				return p.errorAt(i, "a carriage return must be followed by a line feed")
			}
		case unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp):
			return p.errorAt(i, "the character U+%04X is not allowed", r)
		}
	}
	return nil
}

// add validates and records one rule. The first argument is the byte offset of the rule's path in
// the policy text.
func (p *parser) add(at int, pattern string, caps Capability, w Wrapping) error {
	if len(p.rules) == MaxRules {
		return p.errorAt(at, "a policy must not have more than %d paths", MaxRules)
	}
	canonical, err := canonicalPattern(pattern)
	if err != nil {
		return p.errorAt(at, "path %s: %s", quote(pattern), err)
	}
	if caps&Deny != 0 {
		caps = Deny
	}
	p.rules = append(p.rules, rule{canonical, caps})
	if w != (Wrapping{}) {
		p.wrapping[canonical] = p.wrapping[canonical].merge(w)
	}
	return nil
}

// capability parses the capability name found at the given byte offset.
func (p *parser) capability(at int, word string) (Capability, error) {
	c, ok := capabilityOf(word)
	if !ok {
		return 0, p.errorAt(at, "unknown capability %s; allowed: %s", quote(word), capabilityWords)
	}
	return c, nil
}

// shorthand returns the capabilities for Vault's short form, such as policy = "read".
func (p *parser) shorthand(at int, word string) (Capability, error) {
	c, ok := shorthandOf(word)
	if !ok {
		return 0, p.errorAt(at, "unknown policy %s; allowed: %s", quote(word), shorthandWords)
	}
	return c, nil
}

// mergeRules sorts rules by pattern and merges those with the same pattern.
func mergeRules(rules []rule) []rule {
	slices.SortStableFunc(rules, func(a, b rule) int { return strings.Compare(a.pattern, b.pattern) })
	var out []rule
	for _, r := range rules {
		if n := len(out); n > 0 && out[n-1].pattern == r.pattern {
			out[n-1].caps = out[n-1].caps.merge(r.caps)
			continue
		}
		out = append(out, r)
	}
	return out
}

// errorAt returns a SyntaxError at the given byte offset.
func (p *parser) errorAt(at int, format string, args ...any) error {
	before := p.text[:min(at, len(p.text))]
	line := 1 + strings.Count(before, "\n")
	column := 1 + utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:])
	return &SyntaxError{Policy: p.name, Line: line, Column: column, Text: fmt.Sprintf(format, args...)}
}

// Lists of valid names, for use in error messages.
const (
	attributeWords = "capabilities, policy, " + minWrappingTTL + ", " + maxWrappingTTL
	blockWords     = `path "…" { … }`
)

// isAttribute reports whether name is allowed in a path block. "comment" is allowed but has no
// effect.
func isAttribute(name string) bool {
	return name == "capabilities" || name == "policy" || name == "comment" || name == minWrappingTTL || name == maxWrappingTTL
}

// orAllowed returns an error suffix that lists the allowed words, if any.
func orAllowed(words string) string {
	if words == "" {
		return ""
	}
	return "; allowed: " + words
}

// refusedName returns the error message for an unsupported name in a path block.
func refusedName(word string) string {
	switch word {
	case "allowed_parameters", "denied_parameters", "required_parameters",
		"control_group", "mfa_methods",
		"pagination_limit", "expiration", "list_scan_response_keys_filter_path",
		"subscribe_event_types":
		return word + " is not supported, and ignoring it would grant more access than you intend; allowed here: " + attributeWords
	}
	return fmt.Sprintf("unknown name %s; allowed here: %s", quote(word), attributeWords)
}

// Name returns the policy's canonical name.
func (p *Policy) Name() string { return p.name }

// Paths returns the rules' patterns, sorted.
func (p *Policy) Paths() []string {
	out := make([]string, len(p.rules))
	for i, r := range p.rules {
		out[i] = r.pattern
	}
	return out
}

// Granted returns the capabilities of the rule with a pattern from Paths.
func (p *Policy) Granted(pattern string) Capability {
	at, found := slices.BinarySearchFunc(p.rules, pattern, func(r rule, pattern string) int { return strings.Compare(r.pattern, pattern) })
	if !found {
		return 0
	}
	return p.rules[at].caps
}

// Rules returns the number of rules, one per pattern.
func (p *Policy) Rules() int { return len(p.rules) }

// String formats the policy as HCL, with one block per path in sorted order. The result parses to
// the same rules.
func (p *Policy) String() string {
	var b strings.Builder
	for _, r := range p.rules {
		fmt.Fprintf(&b, "path %q {\n  capabilities = [", r.pattern)
		for i, w := range r.caps.list() {
			if i > 0 {
				b.WriteString(", ")
			}
			fmt.Fprintf(&b, "%q", w)
		}
		b.WriteString("]\n" + p.wrapping[r.pattern].attributes() + "}\n")
	}
	return b.String()
}
