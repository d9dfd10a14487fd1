package newer

import "testing"

func TestOnlyFieldsThatExistAreSet(t *testing.T) {
	type settings struct{ Set, Copied, Retyped, Alone int }
	var got settings
	*Field[int](&got, "Set") = 1
	*Field[int](&got, "Missing") = 2
	*Field[string](&got, "Retyped") = "3"
	Copy(&got, &struct {
		Copied, Missing int
		Retyped         string
	}{4, 5, "6"}, "Copied", "Missing", "Retyped", "Alone")
	if want := (settings{Set: 1, Copied: 4}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
