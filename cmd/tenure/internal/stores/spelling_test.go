package stores

import (
	"net/url"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/store/storeurl"
)

// spellings lists texts that people write for the URL of a store, with the URL that each text
// means. The field before is the store that release 0.11.0 can read from the text, if that is
// another one.
var spellings = []struct{ text, url, before string }{
	// URLs as in the help, or nearly so. They stay unchanged, but for relative paths.
	{text: "sqlite:tenure.db", url: "sqlite:DIR/tenure.db"},
	{text: "sqlite:/var/lib/my app/tenure.db", url: "sqlite:/var/lib/my app/tenure.db"},
	{text: "sqlite:///var/lib/tenure.db", url: "sqlite:///var/lib/tenure.db"},
	{text: "sqlite:x/../a?b#c%20", url: "sqlite:DIR/a?b#c%20"},
	{text: "etcd://a", url: "etcd://a"},
	{text: "etcd://a/", url: "etcd://a/"},
	{text: "etcd://a,b:2379/p", url: "etcd://a,b:2379/p"},
	{text: "etcd://a,b:2379/p/q/", url: "etcd://a,b:2379/p/q/"},
	{text: "etcd://a/p,q", url: "etcd://a/p,q"},
	{text: "etcd://a/p%20q%2F/my own#1", url: "etcd://a/p%20q%2F/my own#1"},
	{text: "etcd://a/%2Fp", url: "etcd://a/%2Fp"},
	{text: "etcd://a:/p", url: "etcd://a:/p"},
	{text: "etcd://[::1]:2379,[fe80::1]/p", url: "etcd://[::1]:2379,[fe80::1]/p"},
	{text: "etcds://app@a,b/p?cacert=ca.pem&cert=c.pem&certkey=/k.pem", url: "etcds://app@a,b/p?cacert=FOLDERca.pem&cert=FOLDERc.pem&certkey=%2Fk.pem"},
	{text: "etcd://my%2Fname@a/p", url: "etcd://my%2Fname@a/p"},

	// Characters that files, shells and copying leave around a URL.
	{text: " etcd://a/p", url: "etcd://a/p"},
	{text: "\ufeffetcd://a/p\r\n", url: "etcd://a/p", before: ""},
	{text: `"etcd://a/p"`, url: "etcd://a/p"},
	{text: "'etcd://a/p'\n", url: "etcd://a/p"},
	{text: "etcd://a/p ", url: "etcd://a/p", before: "etcd://a/p%20"},
	{text: "etcd://a/p\n", url: "etcd://a/p", before: "etcd://a/p%0A"},
	{text: "etcd://a/ ", url: "etcd://a/", before: "etcd://a/%20"},
	{text: "etcd://a:2379,b:2379\n", url: "etcd://a:2379,b:2379"},
	{text: "etcds://a/?cacert=ca.pem\n", url: "etcds://a/?cacert=FOLDERca.pem"},
	{text: "etcd://a:2379, b:2379,\n  c:2379 /p", url: "etcd://a:2379,b:2379,c:2379/p"},
	{text: "sqlite:/x/tenure.db\n", url: "sqlite:/x/tenure.db", before: "sqlite:/x/tenure.db\n"},
	{text: `sqlite:"/x/tenure.db"`, url: "sqlite:/x/tenure.db", before: `sqlite:DIR/"/x/tenure.db"`},

	// Schemes.
	{text: "ETCD://a/P", url: "etcd://a/P"},
	{text: "Etcds://A/p", url: "etcds://A/p"},
	{text: "SQLite:/x/T.db", url: "sqlite:/x/T.db"},
	{text: "http://a:2379,http://b:2379", url: "etcd://a:2379,b:2379"},
	{text: "https://a:2379,https://b:2379", url: "etcds://a:2379,b:2379"},
	{text: "https://a:2379/p?cacert=ca.pem", url: "etcds://a:2379/p?cacert=FOLDERca.pem"},
	{text: "etcd://http://a:2379,http://b:2379/p", url: "etcd://a:2379,b:2379/p", before: ""},
	{text: "etcd://https://a:2379,https://b:2379/p", url: "etcds://a:2379,b:2379/p"},
	{text: "etcds://https://a,https://b/p", url: "etcds://a,b/p"},
	{text: "etcd://app@http://a,http://b/p", url: "etcd://app@a,b/p"},

	// A scheme before each host, or a slash after it. Earlier releases put the second host into the
	// prefix.
	{text: "etcd://a:2379,http://b:2379/p", url: "etcd://a:2379,b:2379/p", before: "etcd://a:2379,b:2379/%2Fb:2379%2Fp"},
	{text: "etcd://a,etcd://b", url: "etcd://a,b", before: "etcd://a,b/%2Fb"},
	{text: "etcd://a/p,etcd://b/p", url: "etcd://a,b/p", before: "etcd://a,b/p%2Cetcd:%2F%2Fb%2Fp"},
	{text: "etcd://a/,b/", url: "etcd://a,b/", before: "etcd://a,b/%2Cb%2F"},
	{text: "etcd://a/,b/p", url: "etcd://a,b/p", before: "etcd://a,b/%2Cb%2Fp"},
	{text: "etcd://a:2379/,http://b:2379/", url: "etcd://a:2379,b:2379/", before: "etcd://a:2379,b:2379/%2Chttp:%2F%2Fb:2379%2F"},

	// Extra slashes that come from joining texts. A prefix that really begins with a slash has it
	// as %2F.
	{text: "etcd://a//", url: "etcd://a/", before: "etcd://a/%2F"},
	{text: "etcd://a//p", url: "etcd://a/p", before: "etcd://a/%2Fp"},
	{text: "etcd://a/p//q//", url: "etcd://a/p/q/", before: "etcd://a/p%2F%2Fq%2F%2F"},

	// Files.
	{text: "sqlite:~/tenure.db", url: "sqlite:HOME/tenure.db", before: "sqlite:DIR/~/tenure.db"},
	{text: "file:/x/tenure.db", url: "sqlite:/x/tenure.db"},
	{text: "file:///x/my%20app.db", url: "sqlite:///x/my app.db"},
	{text: "file:tenure.db", url: "sqlite:DIR/tenure.db"},
}

func TestEverySpellingMeansTheSameStore(t *testing.T) {
	home, dir := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	t.Chdir(dir)
	places := strings.NewReplacer("HOME", home, "DIR", dir, "FOLDER", url.QueryEscape(dir+"/"))
	for _, c := range spellings {
		want, before := places.Replace(c.url), places.Replace(c.before)
		got, err := storeurl.Spell(c.text, Drivers...)
		if err != nil || got != want {
			t.Errorf("%q is %q, %v; want %q", c.text, got, err, want)
		}
		if got := formerly(c.text, got); got != before {
			t.Errorf("%q was %q; want %q", c.text, got, before)
		}
	}
}

// formerly returns the store that release 0.11.0 can read from a text, if that is another one.
func formerly(text, spelled string) string {
	for _, d := range Drivers {
		if d.Former != nil && d.Former(text, spelled) != "" {
			return d.Former(text, spelled)
		}
	}
	return ""
}

func TestWhatNoStoreCanBeReadFromIsRefused(t *testing.T) {
	t.Parallel()
	for text, says := range map[string]string{
		"":                            "unknown scheme",
		"/var/lib/tenure.db":          "unknown scheme: want sqlite:PATH",
		"a:2379,b:2379":               "want sqlite:PATH, etcd://HOST",
		"sqlite:":                     "no path, perhaps because a variable is not set: want sqlite:PATH",
		"sqlite: \n":                  "no path",
		"sqlite://":                   "want sqlite:",
		"sqlite://tenure.db":          "want sqlite:tenure.db if it is, sqlite:/tenure.db if it is not",
		"sqlite::memory:":             "exists in one process only",
		"file:x.db?mode=ro":           "parameters after the path",
		"file:/x%zz":                  "want sqlite:PATH",
		"file:%20":                    "white space",
		"etcd:a":                      "want etcd://HOST",
		"etcd:///p":                   "host 1 of 1 is missing, perhaps because a variable is not set",
		"etcd://":                     "host 1 of 1 is missing",
		"etcd://app@/p":               "host 1 of 1 is missing",
		"etcd://a,,b":                 "host 2 of 3 is missing, perhaps because a variable is not set",
		"etcd://a, /p":                "host 2 of 2 is missing",
		"etcd://,a":                   "host 1 of 2 is missing",
		"etcd://$HOSTS/p":             `host 1 of 1, "$HOSTS", has the invalid character '$'`,
		"etcd://a b/p":                "has the invalid character ' '",
		"etcd://a;b":                  "has the invalid character ';'",
		"etcd://[ 0":                  "has the invalid character '['",
		"etcd://a,fe80::1":            "IPv6 address without brackets: write it like [::1]:2379",
		"etcd://a,http:/b":            `host 2 of 2 is "http:", a scheme without a host`,
		"etcd://a/p,http://b/q":       "several prefixes: give one, after the last host",
		"etcd://http://a,https://b":   "some hosts have TLS and some do not",
		"etcds://http://a":            "some hosts have TLS and some do not",
		"https://a:2379,http://b:237": "some hosts have TLS and some do not",
	} {
		if got, err := storeurl.Spell(text, Drivers...); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q is %q, %v; want an error that says %q", text, got, err, says)
		}
	}
}
