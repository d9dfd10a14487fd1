package redact

import (
	"strings"
)

var (
	// passwordKeys and secretKeys list the keys of secret settings, except for those that end in "key". keyKinds lists how those begin.
	passwordKeys = []string{"password", "passwd", "passphrase", "pwd"}
	secretKeys   = append([]string{"token", "secret"}, passwordKeys...)
	keyKinds     = []string{"api", "access", "account", "client", "secret", "server"}

	passwordish = strings.Join(passwordKeys, "|")
	secretish   = strings.Join(secretKeys, "|") + `|(?:` + strings.Join(keyKinds, "|") + `)[_-]?key`
	// settingPattern matches a secret key and its value, such as password=x. Each alternative captures the value in its only group.
	settingPattern = `(?is);(?:` + passwordish + `)=([^;\n"'{\\]+ [^;\n"'=]*` + plainValue + `)` + // ADO.NET allows spaces without quotes
		`|(?:` + secretish + `)[ \t]*=[ \t]*(` + quotedValue + `|\{[^}]*\}?\S*|(?:[^;\n="']*;)?` + plainValue + `)` + // libpq, ODBC, env
		`|(?:(?:` + secretish + `)\\*["']|` + passwordish + `)\s*(?::|=>)\s*(` + quotedValue + `)` + // JSON, Python and Node
		`|(?-i:Passw(?:or)?d):(\S+)` // Go's %+v
)

var (
	setting = lazy(`^(?:` + settingPattern + `)`)
	// fencingToken matches token=123, which is not a secret, and which Tenure's users often include in their errors.
	fencingToken = lazy(`^token=\d{1,19}[:;,.)]?$`)
	// closingQuote matches a closing quote, and any punctuation after it, at the end of a word.
	closingQuote = lazy(`\\*["'\x60][:,.)\]}]*$`)
)

// withoutSettings hides the values of settings such as password=VALUE. It stops after enough settings to fill size bytes, and returns the
// number of bytes at the end that it has not examined.
func withoutSettings(text string, size int) (result string, unsettled int) {
	maxSettings := size/len("pwd="+mask) + 1
	var b strings.Builder
	done, searched := 0, 0
	for i, found := 0, 0; i < len(text); i++ {
		if text[i] != '=' && text[i] != ':' {
			continue
		}
		key := startOfKey(text[searched:i])
		if key < 0 {
			continue
		}
		key += searched
		found++
		if found > maxSettings {
			unsettled = len(text) - i
			break
		}
		if key > searched && text[key-1] == ';' {
			key--
		}
		start, end := valueOf(text[key:], i-key)
		if end == 0 {
			continue
		}
		start, end = key+start, key+end
		i, searched = end-1, end
		if fencingToken().MatchString(strings.TrimPrefix(text[key:end], ";")) {
			continue
		}
		b.WriteString(text[done:start] + mask)
		if value := text[start:end]; strings.IndexAny(value, `"'\`) != 0 { // keep the surrounding text's closing quote
			b.WriteString(closingQuote().FindString(value[len(strings.TrimRight(value, "\\\"'`:,.)]}")):]))
		}
		done = end
	}
	return b.String() + text[done:], unsettled
}

// startOfKey returns the index of the secret key with which text ends, or -1. It skips the spaces and quotes that may follow a key.
func startOfKey(text string) int {
	for text != "" && (text[len(text)-1] <= ' ' || text[len(text)-1] == '"' || text[len(text)-1] == '\'' || text[len(text)-1] == '\\') {
		text = text[:len(text)-1]
	}
	words := secretKeys
	if endsWith(text, "key") {
		text, words = text[:len(text)-len("key")], keyKinds
		if strings.HasSuffix(text, "_") || strings.HasSuffix(text, "-") {
			text = text[:len(text)-1]
		}
	}
	for _, word := range words {
		if endsWith(text, word) {
			return len(text) - len(word)
		}
	}
	return -1
}

// endsWith reports whether text ends with the lowercase word, in any case.
func endsWith(text, word string) bool {
	const lower = 'a' - 'A'
	start := len(text) - len(word)
	return start >= 0 && text[start]|lower == word[0] && strings.EqualFold(text[start:], word)
}

// valueOf returns the bounds of the value if text begins with a secret setting, and zeros otherwise. The "=" or ":" is at index sign.
func valueOf(text string, sign int) (start, end int) {
	// Tokens can be kilobytes long, so find the end of a plain word without the regular expression.
	if value := text[sign+1:]; text[sign] == '=' && inName(text[0]) && inName(text[sign-1]) && value != "" && inName(value[0]) {
		word := value
		if i := strings.IndexAny(value, spaces); i >= 0 {
			word = value[:i]
		}
		next := strings.IndexAny(value, ";\n=\"'")
		hasSpaces := next >= len(word) && value[next] == ';'
		if !hasSpaces && !strings.Contains(word, `\`) && !strings.Contains(word, `="`) && !strings.Contains(word, "='") {
			return sign + 1, sign + 1 + len(word)
		}
	}
	if m := setting().FindStringSubmatchIndex(text); m != nil {
		return max(m[2], m[4], m[6], m[8]), m[1]
	}
	if text[0] == ';' { // only the form of ADO.NET includes the semicolon
		if start, end = valueOf(text[1:], sign-1); end > 0 {
			return start + 1, end + 1
		}
	}
	return 0, 0
}
