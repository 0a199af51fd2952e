package settings

import (
	"reflect"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func TestFields(t *testing.T) {
	t.Parallel()
	type inner struct {
		Hidden int      `json:"ttl"`
		Grants []string `json:"grants" default:"a b" enum:"a b c" api:"required fixed"`
	}
	type extra struct {
		Size int `json:"size" default:"32" api:"compat zero"`
	}
	type request struct {
		inner
		TTL     wire.Duration `json:"ttl,omitzero" default:"5m" widens:"up"`
		Extra   *extra        `json:",embed"`
		Skipped int           `json:"-"`
	}
	want := []Field{
		{Name: "grants", Index: []int{0, 1}, Default: "a b", Enum: []string{"a", "b", "c"}, Required: true, Fixed: true},
		{Name: "ttl", Index: []int{1}, Omittable: true, Default: "5m", Widens: "up"},
		{Name: "size", Index: []int{2, 0}, Omittable: true, Default: "32", Compat: true, Zero: true},
	}
	got := For[*request]()
	var defaults []any
	for i, f := range got {
		defaults = append(defaults, f.DefaultValue())
		got[i].Type, got[i].key = nil, ""
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if !reflect.DeepEqual(defaults, []any{[]string{"a", "b"}, wire.DurationOf(5 * time.Minute), 32}) {
		t.Errorf("the defaults are %v", defaults)
	}
}

func withTag(t reflect.Type, tag reflect.StructTag) Field {
	return Of(reflect.StructOf([]reflect.StructField{{Name: "F", Type: t, Tag: tag}}))[0]
}

func TestInvalidTagsPanic(t *testing.T) {
	t.Parallel()
	for _, tag := range []reflect.StructTag{
		`api:"requried"`, `widens:"higher"`, `widens:"up unset"`, `widens:"unset=any"`, `default:"soon"`, `default:"1" enum:"2"`,
	} {
		t.Run(string(tag), func(t *testing.T) {
			defer func() { _ = recover() }()
			withTag(reflect.TypeFor[wire.Duration](), tag)
			t.Error("the tag was accepted")
		})
	}
}

func TestWideningRules(t *testing.T) {
	t.Parallel()
	n, text := wire.IntOf, wire.StringOf
	list := func(items ...string) wire.StringList { return append(wire.StringList{}, items...) }
	for _, tt := range []struct {
		tag           reflect.StructTag
		a, b          any
		forward, back bool // whether a to b widens, and whether b to a does
	}{
		{``, n(1), n(2), true, true},
		{``, n(0), nil, false, false},
		{``, wire.BoolOf(false), nil, false, false},
		{`widens:"never"`, n(1), n(2), false, false},
		{`widens:"up"`, n(1), n(2), true, false},
		{`widens:"up"`, n(1), nil, false, true},
		{`widens:"down"`, 0.5, 2.0, false, true},
		{`widens:"up" default:"5"`, n(1), n(0), true, false},
		{`widens:"up" default:"5" api:"zero"`, n(1), n(0), false, true},
		{`widens:"up" default:"5" api:"zero"`, n(1), wire.Int{}, true, false},
		{`widens:"up unset=any"`, n(1), n(2), true, false},
		{`widens:"up unset=any"`, n(1), n(0), true, false},
		{`widens:"up unset=other"`, n(1), nil, true, true},
		{`widens:"up" enum:"a b" default:"a"`, text(""), text("b"), true, false},
		{`widens:"up" enum:"a b"`, text("b"), text("c"), true, true},
		{`widens:"on"`, false, true, true, false},
		{`widens:"off" default:"true"`, wire.Bool{}, wire.BoolOf(false), true, false},
		{`widens:"add"`, list("a"), list("b", "a"), true, false},
		{`widens:"add"`, list("a"), nil, false, true},
		{`widens:"add unset=any"`, list("a"), list(), true, false},
		{`widens:"add unset=any" api:"zero"`, list(), nil, true, false},
		{`widens:"add unset=other"`, list("a"), list(), true, true},
		{`widens:"remove"`, list("a"), list("a", "b"), false, true},
		{`widens:"order"`, list("a", "b"), list("a"), false, true},
		{`widens:"order"`, list("a", "b"), list("b"), true, true},
		{`widens:"change unset=any"`, text("a"), text("b"), true, true},
		{`widens:"change unset=any"`, wire.Map{"a": "b"}, wire.Map{}, true, false},
		{`widens:"add"`, n(1), n(2), true, true},
		{`widens:"up"`, list("a"), list("b"), true, true},
	} {
		f := withTag(reflect.TypeOf(tt.a), tt.tag)
		if forward, back := f.Widened(tt.a, tt.b), f.Widened(tt.b, tt.a); forward != tt.forward || back != tt.back {
			t.Errorf("%s between %v and %v: widens forward %t and back %t", tt.tag, tt.a, tt.b, forward, back)
		}
	}
}
