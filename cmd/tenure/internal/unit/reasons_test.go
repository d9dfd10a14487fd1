//go:build unix

package unit

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/format/unstopped"
)

func TestAReportKeepsTheRemedyForAUnitWithALongName(t *testing.T) {
	t.Parallel()
	for size := 1; size < 248; size++ {
		id := strings.Repeat("a", size) + ".service"
		for reason, command := range map[string]string{
			stuckReason(id, false): "systemctl reset-failed ",
			stuckReason(id, true):  "; systemctl reset-failed ",
			mountedReason(id):      "journalctl -u ",
		} {
			shown := reason[:min(len(reason), unstopped.MaxReason)]
			hasRemedy := strings.Contains(shown, command+id+`"`) || strings.Contains(shown, command+`UNIT"`)
			if !hasRemedy || !strings.Contains(shown, id[:min(len(id), 70)]) || !strings.Contains(reason, id) {
				t.Fatalf("a name of %d bytes: the report says %s", len(id), shown)
			}
		}
	}
}
