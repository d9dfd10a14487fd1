package natsstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/urlparams"
	"github.com/tenure-go/tenure/store/storeurl"
)

// Driver returns the driver for URLs such as nats://HOST,.../NAME and tls://HOST,.../NAME; see package [storeurl].
func Driver() storeurl.Driver {
	return storeurl.Driver{Schemes: []string{"nats", "tls"}, Form: "nats://HOST,.../", Spell: spellURL, Open: openURL}
}

// OpenURL opens a store by the URL that the command tenure takes, with the same environment variables. It returns the errors of
// [storeurl.Open].
func OpenURL(ctx context.Context, url string) (*Store, error) {
	st, err := storeurl.Open(ctx, url, Driver())
	opened, _ := st.(*Store) // nil with an error
	return opened, err
}

// spellURL makes file names absolute, and writes tls:// as nats:// with tls=true. It leaves the rest of an invalid URL as it is, so
// that the error of openURL can hide its password.
func spellURL(text string) (string, error) {
	scheme, rest, _ := strings.Cut(text, ":")
	u, err := parseURL(rest)
	if err != nil {
		return "nats:" + rest, nil //nolint:nilerr // openURL reports it
	}
	head, _, _ := strings.Cut(rest, "?")
	if scheme == "tls" {
		u.params.Set("tls", "true")
	}
	for name := range natsFiles {
		if file := u.params.Get(name); file != "" {
			u.params.Set(name, urlparams.Absolute(file))
		}
	}
	if len(u.params) == 0 {
		return "nats:" + rest, nil
	}
	return "nats:" + head + "?" + u.params.Encode(), nil
}

// openURL reads the variables of the command nats.
func openURL(ctx context.Context, url string, how storeurl.Options) (store.Store, error) {
	_, rest, _ := strings.Cut(url, ":")
	servers, opts, err := splitNATS(rest)
	if err != nil {
		return nil, err
	}
	opts.ReadOnly = how.ReadOnly
	st, err := Open(ctx, servers, opts)
	if err != nil {
		return nil, err
	}
	return st, nil
}

// errNATSForm repeats nothing of the URL, which may contain a secret.
var errNATSForm = errors.New("want nats://[USER@]HOST,.../[NAME], with the password in NATS_PASSWORD")

// natsFiles are the parameters that name files, each with the variable that it overrides. "key" is the older name of "certkey".
var natsFiles = map[string]string{
	"creds": "NATS_CREDS", urlparams.CACert: "NATS_CA", urlparams.Cert: "NATS_CERT", urlparams.CertKey: "NATS_KEY", "key": "NATS_KEY",
}

// betweenServers matches the comma between two servers. Clients of NATS repeat the scheme there.
var betweenServers = regexp.MustCompile(`(?i)/*\s*,\s*(nats://|tls://)?`)

// natsURL has the parts of a URL.
type natsURL struct {
	servers, name string
	user          *url.Userinfo
	format        int
	params        url.Values
}

// parseURL reads a URL after its scheme. It reads no file and no variable.
func parseURL(rest string) (u natsURL, err error) {
	head, query, _ := strings.Cut(rest, "?")
	head, found := strings.CutPrefix(head, "//")
	hosts, name, _ := strings.Cut(betweenServers.ReplaceAllString(head, ","), "/")
	u.name, err = url.PathUnescape(strings.Trim(name, "/"))
	if err != nil || !found || strings.Contains(name, "@") {
		return u, errNATSForm
	}
	u.servers, u.user, err = natsServers(hosts)
	if err != nil {
		return u, err
	}
	u.params, err = parseParams(query)
	if err != nil {
		return u, err
	}
	u.format, err = urlparams.ParseFormat(u.params)
	if err != nil {
		return u, err
	}
	if strings.Contains(strings.ToLower(head), "tls://") { // as for the client, one such server makes all use TLS
		u.params.Set("tls", "true")
	}
	return u, nil
}

func parseParams(query string) (url.Values, error) {
	params, err := url.ParseQuery(query)
	if err != nil {
		return nil, errors.New("invalid parameters: want NAME=VALUE&..., with % and ; escaped")
	}
	for name, values := range params {
		value := values[0]
		valid := natsFiles[name] != "" && value != ""
		switch name {
		case "replicas":
			n, err := strconv.Atoi(value)
			valid = err == nil && n > 0
		case "domain", "inbox_prefix":
			valid = isSubject(value)
		case urlparams.Format:
			valid = true // the caller reads it
		case "tls":
			valid = value == "true"
		}
		if strings.Contains(name, "@") { // the end of a password with a "?"
			return nil, errNATSForm
		}
		if !valid { // its value may be a secret
			return nil, fmt.Errorf("invalid parameter %q: want creds=FILE, cacert=FILE, cert=FILE, certkey=FILE, tls=true, "+
				"format=2, domain=NAME, inbox_prefix=PREFIX or replicas=NUMBER", name)
		}
	}
	if params.Has("key") && params.Has(urlparams.CertKey) {
		return nil, errors.New("key and certkey mean the same: give only certkey")
	}
	return params, nil
}

// splitNATS returns the arguments of Open for a URL after its scheme.
func splitNATS(rest string) (servers string, opts Options, err error) {
	u, err := parseURL(rest)
	if err != nil {
		return "", opts, err
	}
	opts = Options{Name: u.name, Domain: u.params.Get("domain"), Connect: []nats.Option{natsLogin(u.user)}, format: u.format}
	opts.Replicas, _ = strconv.Atoi(u.params.Get("replicas")) // 0 without the parameter
	if prefix := u.params.Get("inbox_prefix"); prefix != "" {
		opts.Connect = append(opts.Connect, nats.CustomInboxPrefix(prefix))
	}
	file := func(name string) string { return cmp.Or(u.params.Get(name), os.Getenv(natsFiles[name])) }
	if creds := file("creds"); creds != "" {
		opts.Connect = append(opts.Connect, natsCredentials(creds))
	}
	ca, cert, key := file(urlparams.CACert), file(urlparams.Cert), cmp.Or(u.params.Get("key"), file(urlparams.CertKey))
	if ca+cert+key != "" || u.params.Has("tls") {
		conf, err := urlparams.TLS(ca, cert, key)
		if err != nil {
			return "", opts, err
		}
		opts.Connect = append(opts.Connect, natsTLS(conf, ca))
	}
	return u.servers, opts, nil
}

// natsServers reads a list of servers. The first one may name a user, and the others may repeat it.
func natsServers(hosts string) (servers string, user *url.Userinfo, err error) {
	all := strings.Split(hosts, ",")
	for i, host := range all {
		u, err := url.Parse("nats://" + host)
		if err != nil || u.Hostname() == "" || u.Fragment != "" || i > 0 && u.User != nil && u.User.String() != user.String() {
			return "", nil, errNATSForm
		}
		all[i], user = "nats://"+u.Host, cmp.Or(user, u.User)
	}
	return strings.Join(all, ","), user, nil
}

// natsLogin logs in as the command nats does: a user without a password is a token.
func natsLogin(given *url.Userinfo) nats.Option {
	password, _ := given.Password()
	user, password := cmp.Or(given.Username(), os.Getenv("NATS_USER")), cmp.Or(password, os.Getenv("NATS_PASSWORD"))
	if user != "" && password != "" {
		return nats.UserInfo(user, password)
	}
	return nats.Token(cmp.Or(user, os.Getenv("NATS_TOKEN")))
}
