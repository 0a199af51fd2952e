package settings

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Field describes one field of a JSON object. The package comment explains the tags that it comes from.
type Field struct {
	Name      string       // in JSON
	Type      reflect.Type // in Go
	Index     []int        // for reflect.Value.FieldByIndex; the path may lead through an embedded pointer
	Omittable bool         // the encoder may leave the field out

	Default                       string
	Enum                          []string
	Required, Compat, Fixed, Zero bool
	HMAC                          bool
	Widens                        string

	key string // of the description
}

// For returns the fields of T, as [Of] does.
func For[T any]() []Field { return Of(reflect.TypeFor[T]()) }

// Of returns the JSON fields of a struct, or of a pointer to one, in the order of their declaration. It includes the
// fields of embedded structs. It panics if a tag is invalid.
func Of(t reflect.Type) []Field {
	all := collect(indirect(t), nil, false)
	return slices.DeleteFunc(slices.Clone(all), func(f Field) bool { // an outer field hides an embedded one
		return slices.ContainsFunc(all, func(g Field) bool { return g.Name == f.Name && len(g.Index) < len(f.Index) })
	})
}

func collect(t reflect.Type, index []int, omittable bool) (fields []Field) {
	for sf := range t.Fields() {
		name, rest, _ := strings.Cut(sf.Tag.Get("json"), ",")
		options, at := strings.Split(rest, ","), slices.Concat(index, sf.Index)
		switch {
		case name == "-" || !sf.IsExported() && !sf.Anonymous:
		case sf.Anonymous && name == "" || slices.Contains(options, "embed"):
			if inner := indirect(sf.Type); inner.Kind() == reflect.Struct {
				fields = append(fields, collect(inner, at, omittable || inner != sf.Type)...)
			}
		default:
			f := Field{Name: cmp.Or(name, sf.Name), Type: sf.Type, Index: at, key: typeKey(t) + "." + sf.Name}
			f.Omittable = omittable || slices.Contains(options, "omitzero") || slices.Contains(options, "omitempty")
			if err := f.readTags(sf.Tag); err != nil {
				panic(fmt.Sprintf("settings: %s: %v", f.key, err))
			}
			if !f.IsGroup() { // a query parameter is a struct too, and its default is only text
				f.DefaultValue() // panics if the default doesn't fit the type
			}
			fields = append(fields, f)
		}
	}
	return fields
}

func (f *Field) readTags(tag reflect.StructTag) error {
	f.Default, f.Widens = tag.Get("default"), tag.Get("widens")
	f.Enum = slices.Collect(strings.FieldsSeq(tag.Get("enum")))
	flags := map[string]*bool{
		"required": &f.Required,
		"compat":   &f.Compat,
		"fixed":    &f.Fixed,
		"zero":     &f.Zero,
		"hmac":     &f.HMAC,
	}
	for word := range strings.FieldsSeq(tag.Get("api")) {
		if flags[word] == nil {
			return fmt.Errorf("the api tag has the unknown word %q", word)
		}
		*flags[word] = true
	}
	for value := range strings.FieldsSeq(f.Default) {
		if f.Enum != nil && !slices.Contains(f.Enum, value) {
			return fmt.Errorf("the default %q is not in the enum", value)
		}
	}
	rule, unset, _ := strings.Cut(f.Widens, " ")
	if !among("never up down on off add remove order change", rule) && f.Widens != "" ||
		!among("unset=any unset=other", unset) && unset != "" {
		return fmt.Errorf("the widens tag %q is unknown", f.Widens)
	}
	return nil
}

// DefaultValue returns the default as a value of the field's type, or nil if the field has no default tag.
func (f Field) DefaultValue() any {
	if f.Default == "" {
		return nil
	}
	quoted, _ := json.Marshal(f.Default)
	if f.Type.Kind() == reflect.Slice {
		quoted, _ = json.Marshal(strings.Fields(f.Default))
	}
	v := reflect.New(f.Type)
	if json.Unmarshal(quoted, v.Interface()) != nil && json.Unmarshal([]byte(f.Default), v.Interface()) != nil {
		panic(fmt.Sprintf("settings: %s: the default %q is not a valid %s", f.key, f.Default, f.Type))
	}
	return v.Elem().Interface()
}

// IsGroup reports whether the field is a nested object with fields of its own, such as an issuer's rotation.
func (f Field) IsGroup() bool {
	t := indirect(f.Type)
	return t.Kind() == reflect.Struct && !reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]())
}

func indirect(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

func among(words, word string) bool { return slices.Contains(strings.Fields(words), word) }
