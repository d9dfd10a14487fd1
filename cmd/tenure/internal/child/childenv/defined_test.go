package childenv

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// A variable that is set without define would leak into nested commands.
func TestEveryVariableThatIsSetIsDefinedHere(t *testing.T) {
	t.Parallel()
	literal, tree := regexp.MustCompile(`"TENURE_[A-Z_]+=`), os.DirFS("../..")
	err := fs.WalkDir(tree, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || path == "child/childenv/childenv.go" || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(tree, path)
		if found := literal.Find(source); found != nil {
			t.Errorf("%s sets %s itself; define the variable in package childenv", path, found[1:])
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
