//go:build linux || darwin

package config

import (
	"errors"
	"math"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
	"time"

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

// parseField parses text into value. It leaves value unchanged if text is empty.
func parseField[T any](value *T, field, text string, parse func(string) (T, error)) (err error) {
	if text == "" {
		return nil
	}
	if *value, err = parse(strings.TrimSpace(text)); err != nil {
		return fieldErrorf(field, "%q %w", text, err)
	}
	return nil
}

// splitUnit splits text such as "1.5 GiB" into a number and a lower-case unit. It allows at most
// two decimal places, because "1.000" means one thousand in many locales.
func splitUnit(text string) (number float64, unit string, ok bool) {
	unit = strings.TrimLeft(text, "0123456789.")
	digits := text[:len(text)-len(unit)]
	_, fraction, _ := strings.Cut(digits, ".")
	number, err := strconv.ParseFloat(digits, 64)
	return number, strings.ToLower(strings.TrimSpace(unit)), err == nil && len(fraction) < 3
}

// parseSize parses a positive number of bytes. Units such as K, Ki and KiB are powers of 1024;
// logrotate and systemd read K the same way. The units kB, MB, GB and TB are powers of 1000.
func parseSize(text string) (int64, error) {
	units := map[string]float64{"": 1, "b": 1}
	for i, prefix := range []string{"k", "m", "g", "t"} {
		binary := math.Pow(1024, float64(i+1))
		units[prefix], units[prefix+"i"], units[prefix+"ib"], units[prefix+"b"] = binary, binary, binary, math.Pow(1000, float64(i+1))
	}
	number, unit, ok := splitUnit(text)
	size := number * units[unit]
	if !ok || size < 1 || size >= 1<<62 {
		return 0, errors.New(`is not a size such as "64MiB" or "20GB"; for the default leave the field out`)
	}
	return int64(size), nil
}

// parseAge parses a duration of at least a second, in Go syntax or in hours, days, weeks or
// years. A year is 366 days, so that retention is never too short.
func parseAge(text string) (time.Duration, error) {
	const day, week, year = 24, 7 * 24, 366 * 24
	hours := map[string]float64{
		"h": 1, "hour": 1, "hours": 1, "d": day, "day": day, "days": day,
		"w": week, "week": week, "weeks": week, "y": year, "year": year, "years": year,
	}
	number, unit, ok := splitUnit(text)
	d, err := time.ParseDuration(text)
	if n := number * hours[unit]; n > 0 && n <= 200*year {
		d, err = time.Duration(n*float64(time.Hour)), nil
	}
	if !ok || err != nil || d < time.Second {
		return 0, errors.New(`is not a duration such as "12h" or "90d"; for the default leave the field out`)
	}
	return d, nil
}

// parseNetwork parses a CIDR or a single address. IPv4-mapped addresses become IPv4, as those of
// clients do.
func parseNetwork(text string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		addr = addr.Unmap()
		return addr.Prefix(addr.BitLen())
	}
	p, err := netip.ParsePrefix(text)
	if p.Addr().Is4In6() && p.Bits() >= 96 {
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p, err
}
