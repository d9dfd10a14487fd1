package redact

import (
	"net/url"
	"slices"
	"strings"
)

// harmless lists the parameters whose values are not secret, normalized like parameter.key. It covers our drivers' parameters and common
// ones from other clients. Omitting one is safe: its value is just masked in messages.
var harmless = strings.Fields(`name key accept format poll replicas schema synchronous oneconnection
	host hostaddr port addr server datasource socket unixsocket socketpath db dbname database initialcatalog user username userid uid
	cacert cert certkey creds passfile service servicefile kubeconfig sslca sslcert sslkey sslrootcert ssl sslmode sslaccept tls skipverify
	sslnegotiation gssencmode channelbinding requireauth allowcleartextpasswords targetsessionattrs applicationname searchpath pgbouncer
	mastername clientname domain inboxprefix dc context label annotation proxy endpoint region sse kmskeyid
	charset encoding collation parsetime loc timezone servertimezone timeout connecttimeout
	usessl requiressl verifyservercertificate enabledtlsprotocols tlsversions`)

var (
	// keyPattern matches a parameter's key and "=". Keys may not contain digits or spaces, so that a token ending in "=" is not mistaken
	// for one.
	keyPattern = lazy(`^[?&;\s]*((?i:user id|data source|initial catalog)|[A-Za-z_][A-Za-z_.-]{0,39})\s*=\s*`)
	// queryValue matches a value in a URL's query, and listValue matches one in a libpq, JDBC or ADO.NET connection string.
	queryValue = lazy(`^[^&]*`)
	listValue  = lazy(`(?s)^(?:'(?:[^'\\]|\\.)*'|"[^"]*"|(?:[^\s;&\\]|\\.?)*)`)

	secretKey = lazy(`pass|pwd|token|secret|auth|credential|sig|key`)
	// switchValue matches booleans, small numbers and durations, which are too short to be secrets.
	switchValue = lazy(`^(?i:true|false|on|off|yes|no|-?\d{0,4}(?:ms|[smh])?)$`)
	// oddValue matches a value that contains more than a name or a path: another parameter, credentials, or the contents of a key file.
	oddValue = lazy(`(?i)[;?#\n]|:.*@|-----BEGIN|^\{.*(?:key|pass|pfx)|(?:password|pwd|token|secret)\s*=`)

	dropSeparators = strings.NewReplacer("_", "", "-", "", " ", "")
)

type parameter struct {
	head  string // the separator, the key and "=", as written
	key   string // lowercased, without "_", "-" or spaces
	value string
}

func (p parameter) secret() bool {
	return !slices.Contains(harmless, p.key) && secretKey().MatchString(p.key)
}

func (p parameter) known() bool { return slices.Contains(harmless, p.key) || p.secret() }

// splitParameters parses the parameters at the start of text, and returns them with the unparsed remainder.
func splitParameters(text string) (all []parameter, rest string) {
	pattern := listValue
	if strings.HasPrefix(text, "?") {
		pattern = queryValue
	}
	for strings.Trim(text, "?&; ") != "" {
		head := keyPattern().FindStringSubmatch(text)
		if head == nil {
			break
		}
		p := parameter{head[0], dropSeparators.Replace(strings.ToLower(head[1])), pattern().FindString(text[len(head[0]):])}
		if head[1][0] == '_' { // SQLCipher's "_key" is secret, so keep it distinct from our harmless "key"
			p.key = "_" + p.key
		}
		if !p.known() && (p.value == "" || p.value[0] == '=') { // the "=" is probably Base64 padding
			break
		}
		all, text = append(all, p), text[len(p.head)+len(p.value):]
	}
	return all, text
}

// beginsKnown reports whether a text begins with a known parameter.
func beginsKnown(text string) bool {
	all, _ := splitParameters(text)
	return len(all) > 0 && all[0].known()
}

// parameters appends a URL's parameters, or a key=value list, to r. A secret may contain an unescaped separator, so what looks like the
// next parameter may be part of the secret. Once a value is hidden, the rest of the text is therefore hidden too, unless it consists only
// of known parameters.
func (r *redaction) parameters(text string) {
	all, rest := splitParameters(text)
	unread := strings.Trim(rest, "?&; ") != ""
	for i, p := range all {
		r.shown += p.head
		text = text[len(p.head):]
		before := *r
		r.value(p)
		hidden := len(r.passwords)+len(r.unknown) > len(before.passwords)+len(before.unknown)
		if hidden && (unread || slices.ContainsFunc(all[i+1:], func(p parameter) bool { return !p.known() })) {
			r.shown = before.shown
			r.hideUnknown(text)
			return
		}
		text = text[len(p.value):]
	}
	if !unread {
		r.shown += rest
		return
	}
	word := strings.TrimLeft(rest, "?&;# ")
	r.shown += strings.TrimSuffix(rest, word)
	r.hideUnknown(word)
}

func (r *redaction) value(p parameter) {
	plain := unescaped(p.value)
	switch {
	case p.secret():
		r.hidePassword(p.value)
		r.unknown = append(r.unknown, p.value) // a client that expects a different separator may quote the value as part of a path
	case switchValue().MatchString(plain):
		r.shown += p.value
	case p.known() && schemePattern().MatchString(plain): // a nested URL, such as a proxy or an endpoint
		inner := read(plain)
		if inner.shown == plain {
			inner.shown = p.value
		}
		r.shown += inner.shown
		r.passwords, r.unknown = append(r.passwords, inner.passwords...), append(r.unknown, inner.unknown...)
	case p.known() && !oddValue().MatchString(plain) && (!strings.Contains(p.value, "@") || len(r.passwords) == 0):
		r.shown += p.value
	default:
		r.hideUnknown(p.value)
	}
}

// unescaped percent-decodes part of a URL, as a client would. It returns invalid input unchanged.
func unescaped(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}
