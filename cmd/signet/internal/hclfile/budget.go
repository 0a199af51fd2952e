package hclfile

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Limits on what expressions compute, in bytes. Intermediate results count, and literal values don't.
const (
	maxBlockCost = 16 << 20
	maxTotalCost = 128 << 20

	valueCost = 64 // what each value costs in addition to its content
	// maxBits is the binary exponent of the largest number that maxDigits and maxExponent allow.
	maxBits = (maxDigits + maxExponent) * 10 / 3
)

// Budget limits what the expressions of some files compute with for, templates, operators, and functions. The zero value is ready to use.
type Budget struct {
	block, total int
	// Exceeded describes the first limit that was exceeded. From then on, every computed expression fails with it.
	Exceeded *hcl.Diagnostic
}

// BeginBlock renews the allowance of a single block.
func (b *Budget) BeginBlock() { b.block = 0 }

func (b *Budget) exceed(at hcl.Range, format string, args ...any) {
	if b.Exceeded == nil {
		b.Exceeded = limitAt(at, format, args...)
	}
}

func (b *Budget) spend(cost int, at hcl.Range) {
	if b.block, b.total = b.block+cost, b.total+cost; b.block > maxBlockCost {
		b.exceed(at, "expressions produce more than %d MiB; write the values out instead", maxBlockCost>>20)
	} else if b.total > maxTotalCost {
		b.exceed(at, "the expressions of all files together produce more than %d MiB", maxTotalCost>>20)
	}
}

// charge pays for a value, and returns how many values it consists of. Shared values count each time, as they do when printed.
func (b *Budget) charge(v cty.Value, depth int, at hcl.Range) (count int) {
	b.spend(valueCost, at)
	switch {
	case depth > maxDepth:
		b.exceed(at, "a value is nested more than %d levels deep", maxDepth)
	case v.IsNull() || !v.IsKnown():
	case v.Type() == cty.String:
		b.spend(len(v.AsString()), at)
	case v.Type() == cty.Number:
		b.chargeNumber(v, at)
	case v.CanIterateElements():
		for it := v.ElementIterator(); b.Exceeded == nil && it.Next(); {
			key, element := it.Element()
			if key.Type() == cty.String {
				b.spend(len(key.AsString()), at)
			}
			count += b.charge(element, depth+1, at)
		}
	}
	return count + 1
}

// chargeNumber pays for printing a number, or a string that HCL is about to convert to one.
func (b *Budget) chargeNumber(v cty.Value, at hcl.Range) {
	if v.Type() == cty.String && v.IsKnown() && !v.IsNull() {
		if len(v.AsString()) > maxDigits {
			b.exceed(at, "an operand or index is longer than %d characters", maxDigits)
			return
		}
		v, _ = cty.ParseNumberVal(v.AsString()) // HCL reports a string that is no number
	}
	if v.Type() != cty.Number || !v.IsKnown() || v.IsNull() {
		return
	}
	exponent := v.AsBigFloat().MantExp(nil)
	if bits := max(exponent, -exponent); bits > maxBits {
		b.exceed(at, numberLimit, maxDigits, maxExponent)
	} else {
		b.spend(4*valueCost+16*bits, at)
	}
}

// use says what an expression's parent does with its value.
type use int

const (
	asValue  use = iota
	asNumber     // may convert a string to a number
	asBranch     // unifies the types of the elements, which takes quadratic time
)

// metered is an expression that charges a budget for each evaluation. To code that walks the tree, it looks like parentheses.
type metered struct {
	hclsyntax.ParenthesesExpr
	budget *Budget
	use    use
}

func (m *metered) Value(ctx *hcl.EvalContext) (v cty.Value, diags hcl.Diagnostics) {
	b, at := m.budget, m.SrcRange
	if b.spend(at.End.Byte-at.Start.Byte, at); b.Exceeded == nil {
		v, diags = m.Expression.Value(ctx)
		switch count := b.charge(v, 0, at); m.use {
		case asNumber:
			b.chargeNumber(v, at)
		case asBranch:
			b.spend(min(count, 1<<14)*min(count, 1<<14)/4, at)
		}
	}
	if b.Exceeded != nil {
		return cty.DynamicVal, hcl.Diagnostics{b.Exceeded}
	}
	return v, diags
}

// watch meters every computed expression below root, and the operands of each.
func (b *Budget) watch(root hclsyntax.Node) {
	loopVariables := map[string]bool{}
	meter := func(u use, all ...*hclsyntax.Expression) {
		for _, e := range all {
			if *e != nil {
				*e = &metered{hclsyntax.ParenthesesExpr{Expression: *e, SrcRange: (*e).Range()}, b, u}
			}
		}
	}
	// Literals and outside variables stay as they are, because callers look for them in the tree.
	meterComputed := func(e *hclsyntax.Expression) {
		switch e := (*e).(type) {
		case *hclsyntax.LiteralValueExpr, *hclsyntax.TupleConsExpr, *hclsyntax.ObjectConsExpr:
			return
		case *hclsyntax.TemplateExpr:
			if e.IsStringLiteral() {
				return
			}
		case *hclsyntax.ScopeTraversalExpr:
			if !loopVariables[e.Traversal.RootName()] {
				return
			}
		}
		meter(asValue, e)
	}
	checkIndexes := func(steps hcl.Traversal) {
		for _, step := range steps {
			if index, ok := step.(hcl.TraverseIndex); ok {
				b.BeginBlock() // nothing is being evaluated yet
				b.chargeNumber(index.Key, index.SrcRange)
			}
		}
	}
	_ = hclsyntax.VisitAll(root, func(node hclsyntax.Node) hcl.Diagnostics {
		switch e := node.(type) {
		case *hclsyntax.Attribute:
			meterComputed(&e.Expr)
		case *hclsyntax.TupleConsExpr:
			for i := range e.Exprs {
				meterComputed(&e.Exprs[i])
			}
		case *hclsyntax.ObjectConsExpr:
			for i := range e.Items {
				meterComputed(&e.Items[i].ValueExpr)
			}
		case *hclsyntax.ObjectConsKeyExpr:
			if _, bare := e.Wrapped.(*hclsyntax.ScopeTraversalExpr); !bare {
				meterComputed(&e.Wrapped)
			}
		case *hclsyntax.TemplateExpr:
			for i, part := range e.Parts {
				if literal, ok := part.(*hclsyntax.LiteralValueExpr); ok && literal.Val.Type() == cty.Number {
					meter(asValue, &e.Parts[i])
				} else {
					meterComputed(&e.Parts[i])
				}
			}
		case *hclsyntax.TemplateWrapExpr:
			meterComputed(&e.Wrapped)
		case *hclsyntax.FunctionCallExpr:
			for i := range e.Args {
				meter(asValue, &e.Args[i])
			}
		case *hclsyntax.ForExpr:
			loopVariables[e.KeyVar], loopVariables[e.ValVar] = true, true
			meter(asValue, &e.CollExpr, &e.KeyExpr, &e.ValExpr, &e.CondExpr)
		case *hclsyntax.SplatExpr:
			meter(asValue, &e.Source, &e.Each)
		case *hclsyntax.ConditionalExpr:
			meter(asValue, &e.Condition)
			meter(asBranch, &e.TrueResult, &e.FalseResult)
		case *hclsyntax.UnaryOpExpr:
			meter(asNumber, &e.Val)
		case *hclsyntax.BinaryOpExpr:
			if e.Op == hclsyntax.OpEqual || e.Op == hclsyntax.OpNotEqual {
				meter(asValue, &e.LHS, &e.RHS)
			} else {
				meter(asNumber, &e.LHS, &e.RHS)
			}
		case *hclsyntax.IndexExpr:
			meter(asValue, &e.Collection)
			meter(asNumber, &e.Key)
		case *hclsyntax.RelativeTraversalExpr:
			meter(asValue, &e.Source)
			checkIndexes(e.Traversal)
		case *hclsyntax.ScopeTraversalExpr:
			checkIndexes(e.Traversal)
		}
		return nil
	})
}
