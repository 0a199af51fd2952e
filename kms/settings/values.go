package settings

import (
	"reflect"
	"slices"
)

// Defaults returns a T in which each field that has a default tag has that value. Nested objects stay zero.
func Defaults[T any]() (defaults T) {
	for _, f := range For[T]() {
		if f.Default != "" {
			reflect.ValueOf(&defaults).Elem().FieldByIndex(f.Index).Set(reflect.ValueOf(f.DefaultValue()))
		}
	}
	return defaults
}

// Flat is like [For], but each nested object is followed by its own fields, with names such as rotation.period.
func Flat[T any]() []Field { return FlatOf(reflect.TypeFor[T]()) }

// FlatOf is like [Flat], for a type that is known only at run time.
func FlatOf(t reflect.Type) []Field { return flat(t, "", nil) }

func flat(t reflect.Type, prefix string, index []int) (fields []Field) {
	for _, f := range Of(t) {
		f.Name, f.Index = prefix+f.Name, slices.Concat(index, f.Index)
		if fields = append(fields, f); f.IsGroup() {
			fields = append(fields, flat(f.Type, f.Name+".", f.Index)...)
		}
	}
	return fields
}

// Value returns the field's value in a struct, or in a pointer to one. It returns the zero value of the field's type
// if the nested object that contains the field is nil.
func (f Field) Value(object any) any { return f.in(reflect.ValueOf(object)).Interface() }
