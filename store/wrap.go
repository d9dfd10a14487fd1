package store

// find returns the outermost store that has the methods of T, among st and the stores that it wraps.
func find[T any](st Store) (found T, ok bool) {
	for {
		if found, ok = st.(T); ok {
			return found, true
		}
		wrapper, wraps := st.(interface{ Unwrap() Store })
		if !wraps {
			return found, false
		}
		st = wrapper.Unwrap()
	}
}
