package openapi

import "slices"

// oneOf describes a value that is one of several objects. It doesn't use anyOf, which ogen can't decode, so it has to
// make sure that every response matches only its own choice.
func (b *builder) oneOf(op *operation, choices []*schema) *schema {
	if len(choices) == 1 {
		return choices[0]
	}
	if i := slices.IndexFunc(choices, isAnyObject); i >= 0 {
		return choices[i] // it includes the others
	}

	out := &schema{}
	for _, choice := range choices {
		exclusive := new(*choice)
		for _, other := range choices {
			if other == choice || b.distinctField(choice, other) != "" {
				continue
			}

			// A response of the other form would match this choice too, unless one of its fields is ruled out.
			name := b.distinctField(other, choice)
			if name == "" || exclusive.Not != nil {
				b.fault("the responses of %s need a required field that tells them apart", op.route.Path)
			}
			exclusive.Not = &schema{Required: []string{name}, Properties: properties{{name: name, schema: &schema{}}}}
		}
		out.OneOf = append(out.OneOf, exclusive)
	}
	return out
}

func isAnyObject(s *schema) bool { return s.Type == "object" && s.Properties == nil }

// distinctField returns a field that s requires and that other doesn't have, or "".
func (b *builder) distinctField(s, other *schema) string {
	other = b.flatten(other)
	for _, name := range b.flatten(s).Required {
		if other.field(name) == nil {
			return name
		}
	}
	return ""
}

// flatten returns a new object with the fields of s, including those that come from a reference or an allOf.
func (b *builder) flatten(s *schema) *schema {
	s = b.doc.resolve(s)
	out := &schema{Type: "object", Required: slices.Clone(s.Required), Properties: slices.Clone(s.Properties)}
	for _, part := range s.AllOf {
		part = b.flatten(part)
		out.Required = append(out.Required, part.Required...)
		out.Properties = append(out.Properties, part.Properties...)
	}
	return out
}

// keyInfo is the field in which a list describes its entries.
const keyInfo = "key_info"

// mergeLists replaces the choices that have key_info with a single one, because only their entries tell them apart. The
// first of them must have all the fields of the others.
func (b *builder) mergeLists(op *operation, choices []*schema) []*schema {
	var lists, entries, others []*schema
	for _, choice := range choices {
		if info := b.flatten(choice).field(keyInfo); info != nil {
			lists = append(lists, choice)
			entries = append(entries, info.Values)
		} else {
			others = append(others, choice)
		}
	}
	if len(lists) < 2 {
		return choices
	}

	merged := b.flatten(lists[0])
	for i, p := range merged.Properties {
		if p.name == keyInfo {
			info := new(*p.schema)
			info.Values = b.oneOf(op, entries)
			merged.Properties[i].schema = info
		}
	}

	// All entries of one list are of the same kind. Generators skip this keyword, but still name each kind of list.
	merged.IfPresent = map[string]*schema{keyInfo: {AnyOf: lists}}
	return append(others, merged)
}
