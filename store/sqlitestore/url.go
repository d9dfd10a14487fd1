package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/urlparams"
	"github.com/tenure-go/tenure/store/storeurl"
)

// Driver returns the driver for URLs such as sqlite:PATH; see package [storeurl]. It also opens the URL "local", a file of the current user
// on this host.
func Driver() storeurl.Driver {
	return storeurl.Driver{
		Schemes: []string{"sqlite", "file", localScheme}, Form: "sqlite:PATH",
		Spell: spellURL, Open: openURL, Former: formerly, InUse: isFile,
	}
}

// OpenURL opens a store from a URL exactly as the tenure command does, using the same environment variables. Its errors are described at
// [storeurl.Open].
func OpenURL(ctx context.Context, url string) (*Store, error) {
	st, err := storeurl.Open(ctx, url, Driver())
	opened, _ := st.(*Store) // nil if err is not nil
	return opened, err
}

func spellURL(url string) (string, error) {
	scheme, rest, _ := strings.Cut(url, ":")
	path, err := spellPath(storeurl.Clean(rest))
	switch scheme {
	case "file":
		path, err = spellFile(rest)
	case localScheme:
		path, err = spellLocal(rest)
	}
	return "sqlite:" + urlparams.Absolute(path), err
}

func openURL(ctx context.Context, url string, how storeurl.Options) (store.Store, error) {
	if !how.ReadOnly {
		if err := makeLocalDir(fileOf(url)); err != nil {
			return nil, err
		}
	}
	st, err := Open(ctx, fileOf(url), Options{ReadOnly: how.ReadOnly})
	if err != nil {
		return nil, err
	}
	return st, nil
}

// formerly implements storeurl.Driver.Former. Release 0.11.0 treats quotes, white space and "~" as part of the path if such a
// file exists. formerly returns the URL of that file, or "" if text has none of them.
func formerly(text, spelled string) string {
	rest, ok := strings.CutPrefix(text, "sqlite:")
	if path := urlparams.Absolute(fileOf(text)); ok && rest != "" && path != fileOf(spelled) {
		return "sqlite:" + path
	}
	return ""
}

func isFile(_ context.Context, url string) (bool, error) {
	info, err := os.Stat(fileOf(url))
	return err == nil && info.Mode().IsRegular(), nil
}

func spellPath(path string) (string, error) {
	home, rest, _ := strings.Cut(path, "/")
	switch {
	case path == "":
		return "", errors.New("no path, perhaps because a variable is not set: want sqlite:PATH")
	case path == ":memory:":
		return "", errors.New("a memory store exists in one process only, so other members cannot see it: specify a file")
	case strings.HasPrefix(path, "//") && !strings.HasPrefix(path, "///"):
		name := path[2:]
		return "", fmt.Errorf("unclear whether %q is in the current directory: want sqlite:%s if it is, sqlite:/%s if it is not", name, name, name)
	case home == "~": // shells don't expand ~ in the middle of a URL
		dir, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("%w: write the full path instead of ~", err)
		}
		return dir + "/" + rest, nil
	}
	return path, nil
}

// spellFile returns the path in a "file:" URL, decoding its percent escapes. rest is the part after the scheme.
func spellFile(rest string) (string, error) {
	if strings.ContainsAny(rest, "?#") {
		return "", errors.New("parameters after the path are not supported: want sqlite:PATH")
	}
	path, err := url.PathUnescape(rest)
	if err != nil {
		return "", fmt.Errorf("%w; want sqlite:PATH", err)
	}
	if storeurl.Clean(path) != path {
		return "", fmt.Errorf("%q has white space or quotes around it: rename the file", path)
	}
	return spellPath(path)
}

// fileOf returns the path in a URL that begins with "sqlite:".
func fileOf(url string) string {
	rest := strings.TrimPrefix(url, "sqlite:")
	if abs, ok := strings.CutPrefix(rest, "///"); ok {
		return "/" + abs // other programs write sqlite:///path
	}
	return rest
}
