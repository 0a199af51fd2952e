//go:build linux || darwin

package config

import (
	"fmt"
	"reflect"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/signet-kms/signet/cmd/signet/internal/hclfile"
)

// parseConfig parses HCL, or HCL's JSON form. JSON becomes the syntax tree of the same settings in
// HCL, with its own positions, so that both have the same variables, errors and warnings.
func parseConfig(text []byte, file string) (*hclsyntax.Body, hcl.Diagnostics) {
	var r jsonReader
	if !hclfile.IsJSON(text) {
		return hclfile.ParseConfig(text, file, &r.budget)
	}
	root, problems := hclfile.ParseJSON(text, file)
	if problems.HasErrors() {
		return nil, problems
	}
	return r.body(root, reflect.TypeFor[Config]()), r.problems
}

type jsonReader struct {
	problems hcl.Diagnostics
	budget   hclfile.Budget
}

func (r *jsonReader) refuse(at hcl.Range, summary, format string, args ...any) {
	r.problems = append(r.problems, &hcl.Diagnostic{Severity: hcl.DiagError, Summary: summary, Detail: fmt.Sprintf(format, args...), Subject: &at})
}

// body converts an object that will be decoded into t. Only t tells blocks from fields.
func (r *jsonReader) body(object hcl.Expression, t reflect.Type) *hclsyntax.Body {
	body := &hclsyntax.Body{Attributes: hclsyntax.Attributes{}, SrcRange: object.Range(), EndRange: object.Range()}
	members, _ := hcl.ExprMap(object)
	for _, m := range members {
		name, at := jsonName(m), m.Key.Range()
		switch block := taggedField(t, name+",block"); {
		case name == "//": // a comment
		case block != nil:
			body.Blocks = append(body.Blocks, r.blocks(hclsyntax.Block{Type: name, TypeRange: at}, m.Value, block)...)
		case body.Attributes[name] != nil:
			r.refuse(at, "Duplicate argument", "%q is already set on line %d", name, body.Attributes[name].NameRange.Start.Line)
		default:
			body.Attributes[name] = &hclsyntax.Attribute{Name: name, Expr: r.value(m.Value), NameRange: at, SrcRange: hcl.RangeBetween(at, m.Value.Range())}
		}
	}
	return body
}

// blocks converts an object or an array of them. A label is the name of an object around the body.
func (r *jsonReader) blocks(b hclsyntax.Block, expr hcl.Expression, t reflect.Type) (blocks hclsyntax.Blocks) {
	items, notArray := hcl.ExprList(expr)
	members, notObject := hcl.ExprMap(expr)
	value, _ := expr.Value(nil)
	labelled := taggedField(t, "kind,label") != nil || taggedField(t, "name,label") != nil
	needsLabel := labelled && b.Labels == nil
	switch {
	case value.IsNull():
	case notArray == nil:
		for _, item := range items {
			blocks = append(blocks, r.blocks(b, item, t)...)
		}
	case notObject == nil && !needsLabel:
		b.Body, b.OpenBraceRange, b.CloseBraceRange = r.body(expr, t), expr.StartRange(), expr.Range()
		blocks = append(blocks, &b)
	case needsLabel && len(members) > 0:
		for _, m := range members {
			b.Labels, b.LabelRanges = []string{jsonName(m)}, []hcl.Range{m.Key.Range()}
			blocks = append(blocks, r.blocks(b, m.Value, t)...)
		}
	case labelled:
		r.refuse(expr.Range(), "Unsuitable value", `write %q: {"TYPE OR NAME": {FIELDS}}, as in "listener": {"tcp": {"address": "127.0.0.1:8200"}}`, b.Type)
	default:
		r.refuse(expr.Range(), "Unsuitable value", "%s is a block, so write an object", b.Type)
	}
	return blocks
}

func (r *jsonReader) value(expr hcl.Expression) hclsyntax.Expression {
	at := expr.Range()
	if items, notArray := hcl.ExprList(expr); notArray == nil {
		list := &hclsyntax.TupleConsExpr{SrcRange: at, OpenRange: at}
		for _, item := range items {
			list.Exprs = append(list.Exprs, r.value(item))
		}
		return list
	}
	if members, notObject := hcl.ExprMap(expr); notObject == nil {
		object := &hclsyntax.ObjectConsExpr{SrcRange: at, OpenRange: at}
		for _, m := range members {
			object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: r.value(m.Key), ValueExpr: r.value(m.Value)})
		}
		return object
	}
	value, _ := expr.Value(nil)
	if value.Type() != cty.String {
		return &hclsyntax.LiteralValueExpr{Val: value, SrcRange: at}
	}
	template, problems := hclfile.ParseTemplate([]byte(value.AsString()), at, &r.budget)
	r.problems = append(r.problems, problems...)
	return template
}

func jsonName(member hcl.KeyValuePair) string {
	name, _ := member.Key.Value(nil)
	return name.AsString()
}

// taggedField returns the type of the field of t that has the given hcl tag, or nil.
func taggedField(t reflect.Type, tag string) reflect.Type {
	for t.Kind() != reflect.Struct {
		t = t.Elem()
	}
	for field := range t.Fields() {
		if field.Tag.Get("hcl") == tag {
			return field.Type
		}
	}
	return nil
}
