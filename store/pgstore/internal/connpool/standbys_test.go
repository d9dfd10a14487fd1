package connpool

import (
	"strings"
	"testing"
)

var standbyNames = map[string][2]int{
	"": {0, 0}, "*": {1, 1}, "a": {1, 1}, "a, b": {1, 2}, "ANY 1 (a,b)": {1, 2}, "any 2(a, b)": {2, 2}, "FIRST 1 (*)": {1, 1},
	"2 (a, b, c)": {2, 3}, `"a,b"`: {1, 1}, `ANY 1 ("x "",y", "2 (")`: {1, 2}, "any1": {1, 1},
}

func TestTheNamesOfStandbysAreCounted(t *testing.T) {
	for value, want := range standbyNames {
		if required, listed := ParseStandbyNames(value); [2]int{required, listed} != want {
			t.Errorf("%q: %d of %d, want %v", value, required, listed, want)
		}
	}
}

func FuzzStandbyNames(f *testing.F) {
	for value := range standbyNames {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if required, listed := ParseStandbyNames(value); required < 0 || listed > 1+strings.Count(value, ",") {
			t.Errorf("%d of %d", required, listed)
		}
	})
}
