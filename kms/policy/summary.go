package policy

// Summary returns what the policy says about each of its paths: the capabilities, and any limits on response
// wrapping. It contains nothing else from the policy's text, such as comments.
func (p *Policy) Summary() map[string][]string {
	summary := make(map[string][]string, len(p.rules))
	for _, r := range p.rules {
		words := r.caps.list()
		if len(words) == 0 { // such a rule still overrides a wider one
			words = []string{"no capabilities"}
		}
		if limits := p.wrapping[r.pattern]; limits.Min != 0 || limits.Max != 0 {
			words = append(words, "wrapping TTL of "+limits.String())
		}
		summary[r.pattern] = words
	}
	return summary
}
