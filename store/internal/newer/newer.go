// Package newer reaches the settings that a client library has only in versions above the one that its driver requires.
package newer

import "reflect"

// Field returns the address of an exported field of a struct. If this version has no field of that name and type, it returns the
// address of a new zero value.
func Field[T, S any](settings *S, name string) *T {
	if Has(settings, name) {
		if field, ok := reflect.TypeAssert[*T](reflect.ValueOf(settings).Elem().FieldByName(name).Addr()); ok {
			return field
		}
	}
	return new(T)
}

// Has reports whether a struct has a field in this version.
func Has[S any](_ *S, name string) bool {
	_, ok := reflect.TypeFor[S]().FieldByName(name)
	return ok
}

// Copy copies those of the named fields that both structs have with the same type.
func Copy[To, From any](to *To, from *From, names ...string) {
	for _, name := range names {
		target, source := reflect.ValueOf(to).Elem().FieldByName(name), reflect.ValueOf(from).Elem().FieldByName(name)
		if target.IsValid() && source.IsValid() && target.Type() == source.Type() {
			target.Set(source)
		}
	}
}
