package etcdstore

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// formerly implements storeurl.Driver.Former. Release 0.11.0 can read a different prefix from some URLs: "/p/" from "etcd://a//p", and
// "/b/p/" from "etcd://a,http://b/p". formerly returns a URL for that old prefix, or "" if the prefix is the same.
func formerly(text, spelled string) string {
	scheme, rest, _ := strings.Cut(text, ":")
	prefix, ok := formerPrefix(rest)
	u, err := parseURL(spelled)
	if scheme != "etcd" && scheme != "etcds" || err != nil || !ok || fullPrefix(prefix) == fullPrefix(unescaped(u.path)) {
		return ""
	}
	u.path = "/" + url.PathEscape(prefix)
	return u.String()
}

// formerPrefix returns the prefix that release 0.11.0 can read from the text after "etcd:".
func formerPrefix(rest string) (string, bool) {
	rest, _, _ = strings.Cut(strings.TrimPrefix(rest, "//"), "?")
	authority, path, _ := strings.Cut(rest, "/")
	hosts := strings.Split(authority[strings.LastIndexByte(authority, '@')+1:], ",")
	if strings.ContainsFunc(authority, unicode.IsSpace) || !slices.ContainsFunc(hosts, func(host string) bool { return !isScheme(host) }) {
		return "", false // no store was ever created with such a URL
	}
	prefix, err := url.PathUnescape(path)
	return prefix, err == nil
}

func unescaped(path string) string {
	prefix, _ := url.PathUnescape(strings.TrimPrefix(path, "/")) // ignore the error: opening such a URL fails anyway
	return prefix
}

// fullPrefix returns the prefix that the driver really uses: the default if it is empty, and with a trailing slash.
func fullPrefix(prefix string) string {
	return strings.TrimSuffix(cmp.Or(prefix, DefaultPrefix), "/") + "/"
}

// holdsElections reports whether a store holds data of any election. It does not create the store.
func holdsElections(ctx context.Context, url string) (bool, error) {
	st, err := openURL(ctx, url, storeurl.Options{ReadOnly: true, Notify: func(string) {}}) // stale data is good enough
	if err != nil {
		return false, err
	}
	defer func() { _ = st.Close() }() // only read, so the error doesn't matter
	found, err := st.List(ctx, store.Prefix("leaders/", "candidates/", "members/", "history/", "control/", "clusters/"))
	if errors.Is(err, store.ErrDenied) { // if we are denied, no member can be using this URL either
		return false, nil
	}
	return len(found.Entries) > 0, err
}
