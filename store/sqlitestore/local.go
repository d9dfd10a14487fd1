package sqlitestore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/urlparams"
)

// localScheme is the whole URL of the current user's store on this host. It lets a newcomer start without choosing a path.
const localScheme = "local"

// localFile returns the file that the URL "local" names. It is in the state directory of the XDG Base Directory Specification.
func localFile() (string, error) {
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) { // the specification says to ignore a relative path
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("no directory for the file: %w; use sqlite:PATH", err)
		}
		state = home + "/.local/state"
	}
	return urlparams.Absolute(state + "/tenure/tenure.db"), nil
}

// spellLocal returns the path for a URL with localScheme. rest is the part after the scheme.
func spellLocal(rest string) (string, error) {
	if rest != "" {
		return "", errors.New(`nothing may follow "local": want local or sqlite:PATH`)
	}
	return localFile()
}

// makeLocalDir creates the directory of path if that is the local file. Any other missing directory is probably a typo.
func makeLocalDir(path string) error {
	if local, _ := localFile(); path != local { // after an error, there is no local file
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("%w: cannot create the directory for the file: %w; use sqlite:PATH", store.ErrInvalid, err)
	}
	return nil
}
