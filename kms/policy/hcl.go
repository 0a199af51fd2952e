package policy

// parseHCL parses HCL 1, as Vault does: newlines are whitespace, a comma may follow a block or
// attribute, and names may be quoted. It accepts only the fixed structure of a policy, so it
// neither recurses nor evaluates anything.
func (p *parser) parseHCL() error {
	h := &hclReader{parser: p}
	if err := h.advance(); err != nil {
		return err
	}
	for h.tok.kind != tokenEnd {
		if err := h.item(); err != nil {
			return err
		}
	}
	return nil
}

// item parses one path block, or the name attribute, which is ignored.
func (h *hclReader) item() error {
	at, word := h.tok.at, h.tok.text
	if !h.tok.isName() {
		return h.unexpected("expected a rule: " + blockWords)
	}
	if word != "path" && word != "name" {
		return h.errorAt(at, "unknown name %s; allowed here: %s", quote(word), blockWords)
	}
	if err := h.advance(); err != nil {
		return err
	}
	if word == "name" {
		_, _, err := h.stringAssignment(word)
		return err
	}
	pattern := h.tok
	if !pattern.isName() {
		return h.errorAt(at, "a block must be %s with one path", blockWords)
	}
	if err := h.advance(); err != nil {
		return err
	}
	if h.tok.isName() || h.tok.kind == '=' {
		return h.errorAt(at, "a block must be %s with one path", blockWords)
	}
	var w Wrapping
	caps, err := h.block(&w)
	if err != nil {
		return err
	}
	return h.add(pattern.at, pattern.text, caps, w)
}

// block parses a path's attributes and returns their combined capabilities. It sets w to
// their wrapping limits.
func (h *hclReader) block(w *Wrapping) (Capability, error) {
	if err := h.expect('{', "expected { after the path"); err != nil {
		return 0, err
	}
	var caps Capability
	seen := map[string]bool{}
	for h.tok.kind != '}' {
		name := h.tok
		switch {
		case !name.isName():
			return 0, h.unexpected("a path block can contain only " + attributeWords + ", and must end with }")
		case name.text == "path":
			return 0, h.errorAt(name.at, "a rule begins here, but the previous one is not closed: } is missing")
		case !isAttribute(name.text):
			return 0, h.errorAt(name.at, "%s", refusedName(name.text))
		case seen[name.text]:
			return 0, h.errorAt(name.at, "%s is written twice", quote(name.text))
		}
		seen[name.text] = true
		if err := h.advance(); err != nil {
			return 0, err
		}
		given, err := h.attribute(name.text, w)
		if err != nil {
			return 0, err
		}
		caps |= given
	}
	return caps, h.endItem()
}

// attribute parses the rest of an attribute after its name.
func (h *hclReader) attribute(name string, w *Wrapping) (Capability, error) {
	if name == minWrappingTTL || name == maxWrappingTTL {
		return 0, h.wrappingTTL(w, name)
	}
	if name == "capabilities" {
		return h.capabilities()
	}
	at, word, err := h.stringAssignment(name)
	if err != nil || name == "comment" {
		return 0, err
	}
	return h.shorthand(at, word)
}

// stringAssignment parses "=" and the string value of the named attribute.
func (h *hclReader) stringAssignment(name string) (at int, value string, err error) {
	if err := h.expect('=', quote(name)+" must be followed by ="); err != nil {
		return 0, "", err
	}
	if h.tok.kind != tokenString {
		allowed := ""
		if name == "policy" {
			allowed = shorthandWords
		}
		return 0, "", h.unexpected(name + " must be one string in quotes" + orAllowed(allowed))
	}
	at, value = h.tok.at, h.tok.text
	return at, value, h.endItem()
}

func (h *hclReader) capabilities() (Capability, error) {
	if err := h.expect('=', "capabilities must be followed by ="); err != nil {
		return 0, err
	}
	if err := h.expect('[', "capabilities must be a list of strings"+orAllowed(capabilityWords)); err != nil {
		return 0, err
	}
	var caps Capability
	for h.tok.kind != ']' {
		if h.tok.kind == ',' { // Vault accepts repeated commas, such as those left by a deleted line
			if err := h.advance(); err != nil {
				return 0, err
			}
			continue
		}
		if h.tok.kind != tokenString {
			return 0, h.unexpected("a capability must be a string in quotes" + orAllowed(capabilityWords))
		}
		c, err := h.capability(h.tok.at, h.tok.text)
		if err != nil {
			return 0, err
		}
		caps |= c
		if err := h.advance(); err != nil {
			return 0, err
		}
		if h.tok.kind != ',' && h.tok.kind != ']' {
			return 0, h.unexpected("a comma or ] must follow a capability")
		}
	}
	return caps, h.endItem()
}

// expect consumes a token of the given kind. For any other token, it returns an error that includes
// the rule argument, a description of the expected syntax.
func (h *hclReader) expect(kind tokenKind, rule string) error {
	if h.tok.kind != kind {
		return h.unexpected(rule)
	}
	return h.advance()
}

// endItem consumes an item's last token and an optional comma.
func (h *hclReader) endItem() error {
	if err := h.advance(); err != nil || h.tok.kind != ',' {
		return err
	}
	return h.advance()
}

// unexpected returns an error at the current token. rule describes the expected syntax.
func (h *hclReader) unexpected(rule string) error {
	if h.tok.kind == tokenEnd {
		return h.errorAt(h.tok.at, "the text ends too early: %s", rule)
	}
	return h.errorAt(h.tok.at, "%s", rule)
}
