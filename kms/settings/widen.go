package settings

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// in returns the field's value in an object, or the zero value if a nil pointer is in the way.
func (f Field) in(object reflect.Value) reflect.Value {
	if object = reflect.Indirect(object); object.IsValid() {
		if v, err := object.FieldByIndexErr(f.Index); err == nil {
			return v
		}
	}
	return reflect.Zero(f.Type)
}

// Widened reports whether changing the field from old to next may allow more than before. Both values have the field's
// type, or are nil for an absent field. If the rule doesn't fit the type, every change counts as widening.
func (f Field) Widened(old, next any) bool {
	a, b := f.effective(old), f.effective(next)
	rule, unset, _ := strings.Cut(f.Widens, " ")
	switch {
	case rule == "never" || reflect.DeepEqual(a, b):
		return false
	case unset != "" && (a == nil || b == nil):
		return b == nil || unset == "unset=other"
	}
	switch rule {
	case "up", "on":
		order, ok := f.compare(a, b)
		return !ok || order < 0
	case "down", "off":
		order, ok := f.compare(a, b)
		return !ok || order > 0
	}
	before, isList := as[[]string](a)
	after, staysList := as[[]string](b)
	switch {
	case !isList || !staysList:
		return true
	case rule == "add":
		return hasMore(after, before)
	case rule == "remove":
		return hasMore(before, after)
	case rule == "order":
		return len(after) > len(before) || !slices.Equal(after, before[:len(after)])
	}
	return true
}

// compare orders two numbers or two values of the enum. It returns false for anything else.
func (f Field) compare(a, b any) (order int, ok bool) {
	rank := func(v any) (float64, bool) {
		if text, isText := v.(string); isText {
			i := slices.Index(f.Enum, text)
			return float64(i), i >= 0
		}
		return as[float64](v)
	}
	x, okA := rank(a)
	y, okB := rank(b)
	return cmp.Compare(x, y), okA && okB
}

// effective returns the value that the server uses, in the form of plain, or nil if the field is unset.
func (f Field) effective(value any) any {
	v := plain(reflect.ValueOf(value), f.Zero)
	if v == nil {
		v = plain(reflect.ValueOf(f.DefaultValue()), f.Zero)
	}
	if v == 0.0 && !f.Zero { // false overrides a default of true, but is otherwise the same as unset
		return nil
	}
	return v
}

// plain turns a number, duration, or Boolean into a float64, and a list of strings into a []string. It unwraps pointers
// and types such as wire.Int. It returns nil for an absent value, and for an empty one unless keepZero is set.
func plain(v reflect.Value, keepZero bool) any {
	if v = reflect.Indirect(v); v.Kind() == reflect.Struct && v.FieldByName("Set").IsValid() {
		if !v.FieldByName("Set").Bool() {
			return nil
		}
		v = v.FieldByName("Value")
	}
	switch kind := v.Kind(); {
	case kind == reflect.Invalid:
		return nil
	case kind == reflect.Bool:
		return map[bool]float64{true: 1}[v.Bool()]
	case kind == reflect.Slice || kind == reflect.Map:
		if v.IsNil() || v.Len() == 0 && !keepZero {
			return nil
		} else if list := reflect.TypeFor[[]string](); v.CanConvert(list) {
			return v.Convert(list).Interface()
		}
	case v.IsZero() && !keepZero:
		return nil
	case v.CanInt() || v.CanUint() || v.CanFloat():
		return v.Convert(reflect.TypeFor[float64]()).Float()
	}
	return v.Interface()
}

// as returns v as a T, and reports whether it is one. It treats nil as the zero T.
func as[T any](v any) (T, bool) {
	t, ok := v.(T)
	return t, ok || v == nil
}

// hasMore reports whether list has an item that other lacks.
func hasMore(list, other []string) bool {
	return slices.ContainsFunc(list, func(item string) bool { return !slices.Contains(other, item) })
}
