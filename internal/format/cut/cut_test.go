package cut

import "testing"

func TestNoCharacterIsSplit(t *testing.T) {
	const text = "a€b" // the euro sign has three bytes
	for _, tt := range []struct {
		size                 int
		head, tail, ellipsis string
	}{
		{0, "", "", "..."},
		{1, "a", "b", "a..."},
		{3, "a", "b", "a..."},
		{4, "a€", "€b", "a€..."},
		{5, text, text, text},
		{6, text, text, text},
	} {
		head, tail, ellipsis := Head(text, tt.size), Tail(text, tt.size), Ellipsis(text, tt.size)
		if head != tt.head || tail != tt.tail || ellipsis != tt.ellipsis {
			t.Errorf("size %d: got %q, %q, %q; want %q, %q, %q", tt.size, head, tail, ellipsis, tt.head, tt.tail, tt.ellipsis)
		}
	}
}
