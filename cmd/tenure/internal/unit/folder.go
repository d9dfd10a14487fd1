package unit

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/atomicfile"
	"github.com/tenure-go/tenure/internal/host/smallfile"
)

// Names of the state files. Keep them compatible: after an upgrade, the new release reads the files that the old one wrote.
const (
	memberFile = "member"    // exists while a member is running
	termFile   = "term"      // the struct term, as JSON
	envFile    = "env"       // the term's environment variables
	leadsFile  = "leads"     // units can start only while this exists
	newsFile   = "news"      // a News value, as JSON
	stuckFile  = "unstopped" // "unstopped-UNIT" exists if stopping UNIT failed
)

// folder is the directory under /run/tenure that holds one election's state on this host.
type folder struct {
	root string // "/", except in tests
	key  string
}

// maxKey is the maximum length of a key. It leaves room for a prefix within the limit on file names.
const maxKey = 100

// keyOf converts an election name to a key that is safe to use in paths, unit files and shell scripts.
func keyOf(election string) string {
	plain := strings.TrimLeft(strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("_.@:-", r) {
			return r
		}
		return '_'
	}, election), ".-")
	if plain == election && len(plain) <= maxKey {
		return plain
	}
	return fmt.Sprintf("%.*s_%.8x", maxKey-17, plain, sha256.Sum256([]byte(election)))
}

func (f folder) path(file string) string { return filepath.Join(f.root, "run/tenure", f.key, file) }

func (f folder) has(file string) bool {
	_, err := os.Stat(f.path(file))
	return err == nil
}

func (f folder) write(file, text string) error { return replaceFile(f.path(file), text, 0o600) }

func (f folder) remove(files ...string) (err error) {
	for _, file := range files {
		if failed := os.Remove(f.path(file)); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// replaceFile writes a file atomically. The file gets exactly the given mode, whatever it had before and whatever the member's UMask= is.
func replaceFile(path, text string, mode os.FileMode) error {
	if err := atomicfile.Write(path, []byte(text), mode); err != nil {
		return err
	}
	return os.Chmod(path, mode)
}

// installFile is like replaceFile, but first creates the parent directory if needed.
func installFile(path, text string, mode os.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return replaceFile(path, text, mode)
}

// term is the content of termFile. It tells the stop command what the client has started.
type term struct {
	selection
	// Groups lists the control groups that the stop command can kill immediately, without first querying systemd, which may be busy.
	Groups []string
	// Monitored lists the control groups whose Podman containers the stop command can kill immediately.
	Monitored []string
	Contained bool // see set.contained
}

// News is the client's status report to the member. The zero value means that the units are healthy.
type News struct {
	Ended     string // why the units are no longer running
	Failed    bool   // the units failed, rather than stopping cleanly
	Unstopped string // what keeps the units from stopping, other than normal shutdown time
}

func (f folder) save(file string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return f.write(file, string(text))
}

func (f folder) load(file string, value any) error {
	text, err := smallfile.Read(f.path(file))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

var termVariables = []string{"TENURE_TOKEN", "TENURE_ELECTION", "TENURE_MEMBER", "TENURE_ENDPOINT"}

// environmentFile returns the term's variables in EnvironmentFile= format. It omits the store URL, which can contain a password, because
// the units may run as other users.
func environmentFile(getenv func(string) string) string {
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`")
	var text strings.Builder
	for _, name := range termVariables {
		if value := getenv(name); value != "" {
			text.WriteString(name + `="` + quote.Replace(value) + "\"\n")
		}
	}
	return text.String()
}
