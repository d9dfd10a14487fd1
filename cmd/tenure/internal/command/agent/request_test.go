package agent

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"
)

const (
	leadLine = `{"op":"lead","v":1,"election":"e"`
	onceLine = `{"op":"once","v":1,"job":"e"`
	hourly   = onceLine + `,"schedule":"@hourly"`
)

// lines has, for each line, a part of its error.
var lines = map[string]string{
	leadLine + `,"new":[1],"id":null,"ttl_ms":1500.0}`: "",
	leadLine + `,"shards":64,"max":3,"weight":2}`:      "",
	`{"op":"ask"}`:                         "",
	`{"op":"done","token":7,"shard":"1"}`:  "",
	`GET / HTTP/1.1`:                       "not a JSON object",
	`[]`:                                   "not a JSON object",
	`{"op":"ask"}{"op":"ask"}`:             "not a JSON object",
	"{\"op\":\"\xff\"}":                    "not UTF-8",
	`null`:                                 "unknown op",
	`{"op":"done"}`:                        "no token",
	`{"op":"ask","token":"7"}`:             `"token" cannot be a JSON string`,
	`{"op":"lead","election":"e"}`:         `add "v":1`,
	`{"op":"lead","election":[],"v":2}`:    "version 2",
	`{"op":"lead","v":1}`:                  "election name",
	leadLine + `,"ttl_ms":10}`:             "want 100 to 3600000",
	leadLine + `,"ttl_ms":1e300}`:          "want 100 to 3600000",
	leadLine + `,"shards":0}`:              "want 1 to 100000",
	leadLine + `,"max":1}`:                 "give shards",
	leadLine + `,"shards":1,"max":-1}`:     "invalid max",
	leadLine + `,"shards":1,"weight":-1}`:  "invalid weight",
	leadLine + `,"shards":1,"priority":1}`: "priority is for elections",

	leadLine + `,"try":true}`:                        "",
	leadLine + `,"try":true,"shards":1}`:             "try is for elections",
	`{"op":"share","v":1}`:                           "",
	`{"op":"share"}`:                                 `add "v":1`,
	`{"op":"once","v":2}`:                            "version 2",
	`{"op":"once","v":1}`:                            "job name",
	`{"op":"done","token":7,"lost":true}`:            "",
	onceLine + `}`:                                   "want a schedule",
	onceLine + `,"every_ms":1000.0}`:                 "",
	onceLine + `,"every_ms":10}`:                     "invalid every_ms",
	onceLine + `,"every_ms":1e300}`:                  "invalid every_ms",
	onceLine + `,"every_ms":1000,"time_zone":"UTC"}`: "needs a schedule",
	onceLine + `,"schedule":"@every 1ms"}`:           "at least 1s",
	onceLine + `,"schedule":"* * * * * * *"}`:        "",
	onceLine + `,"schedule":"61 * * * *"}`:           "invalid schedule",
	hourly + `,"every_ms":1000}`:                     "not both",
	hourly + `,"time_zone":"Asia/Tokyo","host":"h"}`: "",
	hourly + `,"time_zone":"Asia/Tokio"}`:            "invalid time_zone",
	hourly + `,"id":"a"}`:                            "are for lead",
	hourly + `,"retry":"always"}`:                    "invalid retry",
	hourly + `,"retries":-1}`:                        "invalid retries",
	hourly + `,"retries":0,"retry":"lost"}`:          "contradicts",
	hourly + `,"retries":2,"retry_delay_ms":5}`:      "",
	hourly + `,"retry_delay_ms":5}`:                  "needs retries",
	hourly + `,"max_runtime_ms":-1}`:                 "invalid max_runtime_ms",
	hourly + `,"in_order":true}`:                     "",
	hourly + `,"in_order":false}`:                    "",
	hourly + `,"in_order":100000}`:                   "",
	hourly + `,"in_order":100001}`:                   "from 1 to 100000",
	hourly + `,"in_order":0}`:                        "invalid in_order",
	hourly + `,"in_order":1.5}`:                      "invalid in_order",
	hourly + `,"in_order":"true"}`:                   "invalid in_order",
	hourly + `,"in_order":[1]}`:                      "invalid in_order",
}

func TestParse(t *testing.T) {
	for line, want := range lines {
		if _, bad := parse([]byte(line)); (bad == nil) != (want == "") || bad != nil && !strings.Contains(bad.message, want) {
			t.Errorf("%s: error %v, want %q", line, bad, want)
		}
	}
}

func TestReadLine(t *testing.T) {
	longest := strings.Repeat("x", maxLine)
	r := bufio.NewReader(strings.NewReader("\ufeffa\r\n\r\n \n" + longest + "\nb"))
	for _, want := range []string{"a", longest, "b"} {
		if line, err := readLine(r); err != nil || string(line) != want {
			t.Fatalf("got %.10q, %v; want %.10q", line, err, want)
		}
	}
	if _, err := readLine(r); !errors.Is(err, io.EOF) {
		t.Errorf("at the end: %v", err)
	}
	if _, err := readLine(bufio.NewReader(strings.NewReader(longest + "x"))); !errors.Is(err, errTooLong) {
		t.Errorf("one byte more: %v", err)
	}
}

func FuzzRequest(f *testing.F) {
	for line := range lines {
		f.Add([]byte(line + "\r\n" + line))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		for in := bufio.NewReader(bytes.NewReader(input)); ; {
			line, err := readLine(in)
			if err != nil {
				return
			}
			r, bad := parse(line)
			if bad != nil {
				if bad.message == "" || bad.code != "invalid" && bad.code != "version" {
					t.Fatalf("%q: %+v", line, *bad)
				}
				continue
			}
			if r.Op == "once" && r.plan.maxWait(time.Now()) <= 0 {
				t.Fatalf("%q cannot wait", line)
			}
			text, err := json.Marshal(r.Request)
			if again, bad := parse(text); err != nil || bad != nil || !reflect.DeepEqual(r.Request, again.Request) {
				t.Fatalf("%q became %s: %v, %v", line, text, err, bad)
			}
		}
	})
}
