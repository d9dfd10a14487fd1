package stores

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/tenure-go/tenure/store/storeurl"
)

// Local is the URL of the current user's SQLite file on this host.
const Local = "local"

// PrepareLocal creates the directory of the local store, if url names that store. The driver does so only for a writer, but a reader such
// as "tenure wait" may start before the first member.
func PrepareLocal(url string) error {
	if storeurl.Clean(url) != Local {
		return nil
	}
	file, ok := strings.CutPrefix(Absolute(Local), "sqlite:")
	if !ok {
		return nil // Open says why there is no such file
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return fmt.Errorf("cannot create the directory of the local store: %w; use --store sqlite:PATH", err)
	}
	return nil
}
