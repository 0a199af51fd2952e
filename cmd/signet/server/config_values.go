//go:build linux || darwin

package server

import (
	"reflect"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/signet-kms/signet/client/wire"
)

// readValuesAlike rewrites the attributes of body, which will be decoded into t, so that booleans and
// lists are read as in requests: tls_disable = 1, ui = "False", disable = "a, b". What it cannot read,
// it leaves to the decoder to refuse.
func readValuesAlike(body *hclsyntax.Body, t reflect.Type) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for i := range t.NumField() {
		field := t.Field(i)
		switch name, kind, _ := strings.Cut(field.Tag.Get("hcl"), ","); {
		case kind == "remain":
			readValuesAlike(body, field.Type)
		case kind == "block":
			for _, block := range body.Blocks {
				if block.Type == name {
					readValuesAlike(block.Body, field.Type)
				}
			}
		case body.Attributes[name] != nil:
			readValue(body.Attributes[name], field.Type)
		}
	}
}

func readValue(attribute *hclsyntax.Attribute, t reflect.Type) {
	value, problems := attribute.Expr.Value(nil)
	if problems.HasErrors() {
		return
	}
	value, err := convert.Convert(value, cty.String)
	if err != nil || value.IsNull() {
		return
	}
	switch t {
	case reflect.TypeFor[bool](), reflect.TypeFor[*bool]():
		b, err := wire.ParseBool(value.AsString())
		if err != nil {
			return
		}
		value = cty.BoolVal(b)
	case reflect.TypeFor[[]string]():
		var items []cty.Value
		for _, item := range wire.ParseList(value.AsString()) {
			items = append(items, cty.StringVal(item))
		}
		value = cty.TupleVal(items)
	default:
		return
	}
	attribute.Expr = &hclsyntax.LiteralValueExpr{Val: value, SrcRange: attribute.Expr.Range()}
}
