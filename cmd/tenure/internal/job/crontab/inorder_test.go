package crontab

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/once"
)

func TestInOrder(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		inherited int
		comment   string
		want      int
		refusal   string
	}{
		{comment: "--in-order", want: once.DefaultBacklog},
		{comment: "--in-order=true", want: once.DefaultBacklog},
		{comment: "--in-order=020", want: 20},
		{inherited: 5, comment: "--keep-output", want: 5},
		{inherited: 5, comment: "--in-order=false --overlap"},
		{comment: "--in-order 20", refusal: "write --in-order=20"},
		{comment: "--in-order=0", refusal: "1 to 100000"},
		{comment: "--in-order=100001", refusal: "1 to 100000"},
		{comment: "--in-order --in-order=5", refusal: "given twice"},
		{inherited: 5, comment: "--overlap", refusal: "--in-order=false"},
		{comment: "--in-order --background", refusal: "--background=false"},
	} {
		s := settings()
		s.Defaults.InOrder = c.inherited
		table, err := Parse("tab", []byte("# tenure: "+c.comment+"\n@every 1d a"), s)
		switch {
		case c.refusal != "":
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: got %v, want %q", c.comment, err, c.refusal)
			}
		case err != nil:
			t.Errorf("%s: %v", c.comment, err)
		case table.Jobs[0].InOrder != c.want:
			t.Errorf("%s: the limit is %d, want %d", c.comment, table.Jobs[0].InOrder, c.want)
		}
	}
}

func TestInOrderKeepsAJobsIdentity(t *testing.T) {
	t.Parallel()
	plain, ordered := parse(t, "@every 1d a").Jobs[0], parse(t, "# tenure: --in-order\n@every 1d a").Jobs[0]
	if plain.Name != ordered.Name || plain.ID != ordered.ID || plain.Digest != ordered.Digest {
		t.Errorf("%+v became %+v", plain, ordered)
	}
}
