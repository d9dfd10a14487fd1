package redact_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/secrets/redact"
)

// failures maps errors to their stored form.
var failures = map[string]string{
	// Go
	`Get "http://127.0.0.1:9/bot1:Sesame/get": dial tcp 127.0.0.1:9: refused`: `Get "http://127.0.0.1:9/...": dial tcp 127.0.0.1:9: refused`,
	`Get "https://h?q=a \"b\" Sesame": EOF`:                                   `Get "https://h/...": EOF`,
	`Get "https://h/p?access_token=Sesame": EOF`:                              `Get "https://h/...": EOF`,
	`Post "https://Sesame:***@[::1]:80#Sesame": EOF`:                          `Post "https://xxxxx@[::1]:80/...": EOF`,
	`Get "api.example/Sesame": unsupported protocol scheme ""`:                `Get "api.example/...": unsupported protocol scheme ""`,
	`parse "10.0.0.1:80/Sesame": first path segment`:                          `parse "10.0.0.1:80/...": first path segment`,
	`parse "postgres://u:Sesame/x@h/d": invalid port ":Sesame" after host`:    `parse "postgres://xxxxx": invalid port xxxxx after host`,
	`job: "Get \"https://h/?q=a Sesame\": EOF"`:                               `job: "Get \"https://h/...\": EOF"`,
	`GET /v1/Sesame: 403`:                                                     `GET /...: 403`,
	`failed to parse Location header "/cb/Sesame%zz"`:                         `failed to parse Location header "/..."`,
	`connect scott/Sesame@db:1521: refused`:                                   `connect scott/xxxxx@db:1521: refused`,
	`connect bob:Sesame@db.example: refused`:                                  `connect bob:xxxxx@db.example: refused`,
	`shard:17/64 has a stale token=41`:                                        `shard:17/64 has a stale token=41`,
	// Python
	`Pool(host='h', port=443): Max retries exceeded with url: /Sesame?k=Sesame (Caused by X)`: `Pool(host='h', port=443): Max retries exceeded with url: /... (Caused by X)`,
	`404 Client Error: Not Found for url: https://h/o'Sesame?k=Sesame`:                        `404 Client Error: Not Found for url: https://h/...`,
	"Client error '401' for url 'https://h/o'Sesame'\nFor more":                               "Client error '401' for url 'https://h/...'\nFor more",
	`403, message='Forbidden', url=URL('https://h/Sesame')`:                                   `403, message='Forbidden', url=URL('https://h/...')`,
	`Invalid URL 'h/Sesame': No scheme supplied. Perhaps you meant https://h/Sesame?`:         `Invalid URL 'h/...': No scheme supplied. Perhaps you meant https://h/...`,
	`URL can't contain control characters. '/a Sesame' (found at least ' ')`:                  `URL can't contain control characters. '/...' (found at least ' ')`,
	// Node
	`request to https://h/Sesame failed, reason: reset`:  `request to https://h/... failed, reason: reset`,
	`TypeError: Failed to parse URL from /Sesame`:        `TypeError: Failed to parse URL from /...`,
	`{ url: '/Sesame', password: 'a Sesame', code: 1 }`:  `{ url: '/...', password: xxxxx, code: 1 }`,
	`no answer from https://h/a b?key=Sesame, giving up`: `no answer from https://h/... b/..., giving up`,
	// Escapes
	`{"url":"https:\/\/h\/Sesame","error":"not found"}`: `{"url":"https://h/...","error":"not found"}`,
	`{"at":"https:\u002F\u002Fh\u002FSesame"}`:          `{"at":"https://h/..."}`,
	`next https%3A%2F%2Fh%2FSesame failed`:              `next https://xxxxx failed`,
	// Logins
	`nats://Sesame@a:1,b:2 is down`:            `nats://xxxxx@a:1,b:2 is down`,
	`redis://:Sesame@Sesame@h/0`:               `redis://xxxxx@h/...`,
	`postgres://u:a@Sesame/Sesame@h/d is down`: `postgres://xxxxx is down`,
	`postgres://u:open Sesame@h/d is down`:     `postgres://xxxxx is down`,
	`https://a.example/to/me@Sesame`:           `https://a.example/...`,
	`(see https://h/Sesame).`:                  `(see https://h/...).`,
	// DSNs and settings
	`open app:Sesame@tcp(h:3306)/d: refused`:   `open app:xxxxx@tcp(h:3306)/d: refused`,
	`h:3306 and app:a:@?b=c Sesame@unix(/s)/d`: `h:3306 and app:xxxxx@unix(/s)/d`,
	`app:Sesame@/d`:                                       `app:xxxxx@/d`,
	`app:Sesame@h:5432`:                                   `app:xxxxx@h:5432`,
	`host=h password = 'a \' Sesame' user=u`:              `host=h password = xxxxx user=u`,
	"parse `host=h password=Sesame`: bad":                 "parse `host=h password=xxxxx`: bad",
	`h:6379,password=a;Sesame refused`:                    `h:6379,password=xxxxx refused`,
	`Server=h;Pwd={a; Sesame};Uid=u`:                      `Server=h;Pwd=xxxxx`,
	`Server=h;Password=open Sesame`:                       `Server=h;Password=xxxxx`,
	`PGPASSWORD=Sesame psql --password=Sesame`:            `PGPASSWORD=xxxxx psql --password=xxxxx`,
	`{"password":"a Sesame","api_key": "Sesame"}`:         `{"password":xxxxx,"api_key": xxxxx}`,
	`{User:u Password:Sesame Host:h}`:                     `{User:u Password:xxxxx Host:h}`,
	`"{\"password\":\"a Sesame\",\"host\":\"here\"}`:      `"{\"password\":xxxxx,\"host\":\"here\"}`,
	`app:Sesame@localhost: refused`:                       `app:xxxxx@localhost: refused`,
	`user:Sesame@localhost`:                               `user:xxxxx@localhost`,
	`to app:a@b:Sesame@localhost`:                         `to app:xxxxx@localhost`,
	`DB_PASS=Sesame SMTP_PASS='a Sesame' dbpass=Sesame x`: `DB_PASS=xxxxx SMTP_PASS=xxxxx dbpass=xxxxx x`,
	// Cut off before the "@"
	`open app:Sesame...`:      `open app:xxxxx`,
	`clone https://Sesame...`: `clone https://xxxxx`,
}

func TestFailureHidesPathsAndPasswords(t *testing.T) {
	t.Parallel()
	for text, want := range failures {
		if got := redact.Failure(text); got != want {
			t.Errorf("%s:\n got %s\nwant %s", text, got, want)
		}
		if again := redact.Failure(want); again != want {
			t.Errorf("%s: a second call returns %s", want, again)
		}
	}
}

func TestFailureKeepsOrdinaryErrors(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"",
		"open /var/www/example.com/conf.d/app.conf: no such file or directory",
		`parse "conf.d/app.yaml": line 3: did you mean a/b?`,
		`FileNotFoundError: [Errno 2] No such file or directory: 'C:\\data\\a.csv'`,
		"curl: /usr/lib/libcurl.so.4: no version information",
		"panic: boom\ngithub.com/a/b.F()\n\t/go/pkg/mod/github.com/a/b@v1.2.3/f.go:12 +0x1d",
		"Error: Cannot find module '/app/node_modules/@scope/x'",
		"Access denied for user 'app'@'10.0.0.1' (using password: YES)",
		"user=me@corp: password authentication failed (28P01)",
		"SyntaxError: Unexpected token: '<'",
		"dial tcp [::1]:5432: i/o timeout at 2026-01-02T03:04:05Z",
		"https://example.com:8443 and http://h/ are down",
		"worker:1@host cannot pull app:v1@sha256:12ab34",
		"mail to root@localhost, mailto:root@localhost, RCPT TO:<root@localhost> and bob@example.com: bounced",
		`worker:1@localhost sent {"to":"root@localhost"}`,
		"pass=2 bypass=true BYPASS=1 first_pass=3 PASS=12",
		"command failed: exit code 3: retrying...",
	} {
		if got := redact.Failure(text); got != text {
			t.Errorf("%s: got %s", text, got)
		}
	}
}

func TestFailureHidesALoginThatAClientHasCut(t *testing.T) {
	t.Parallel()
	text := "https://h/" + strings.Repeat("a", 975) + " app:SesameSesame@tcp(h)/d"
	if got := redact.Failure(text[:1000]); got != "https://h/... app:xxxxx" {
		t.Errorf("got %s", got)
	}
}

func TestFailureReadsOnlyTheBeginningOfAHugeError(t *testing.T) {
	t.Parallel()
	for _, part := range []string{"a", "://", `"a://b" `, "a://b:c ", "password=", ":a@", `\`, "?a"} {
		if got := redact.Failure(strings.Repeat(part, 1<<20)); len(got) > 64<<10 {
			t.Errorf("%s: got %d bytes", part, len(got))
		}
	}
}

// FuzzFailure puts arbitrary text around a secret, in the places where errors have one.
func FuzzFailure(f *testing.F) {
	const secret = "Sesame"
	for text := range failures {
		f.Add(strings.ReplaceAll(text, secret, "x"), `a "b' @/`)
	}
	f.Fuzz(func(t *testing.T, before, around string) {
		redact.Failure(before + around) // must not panic
		if strings.Contains(before+around, secret) {
			return
		}
		value := around + secret + around
		u := url.URL{Scheme: "https", User: url.UserPassword("u", value), Host: "h", Path: "/" + value, RawQuery: url.QueryEscape(value), Fragment: value}
		inJSON, _ := json.Marshal(u.String())
		for _, text := range []string{
			fmt.Sprintf("Get %q: EOF", u.String()),
			"for url: " + u.String(),
			"with url: " + u.RequestURI() + " (Caused by X)",
			strings.ReplaceAll(string(inJSON), "/", `\/`),
			"host=h password='" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value) + "'",
			"app:" + url.QueryEscape(value) + "@tcp(h)/d",
		} {
			// An open quote before the text could pair with one within it.
			text = strings.NewReplacer(`"`, "", `'`, "", "{", "").Replace(before) + " .\n" + text
			if got := redact.Failure(text); strings.Contains(got, secret) {
				t.Errorf("%q: got %q", text, got)
			}
		}
	})
}
