package redial_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store/internal/redial"
)

func TestRetryAfter(t *testing.T) {
	t.Parallel()
	const date = "Sat, 01 Jan 2000 00:00:10 GMT"
	for _, c := range []struct {
		status int
		text   string
		want   time.Duration
	}{
		{429, "5", 5 * time.Second},
		{503, "5", 5 * time.Second},
		{301, "5", 0},
		{429, "", 0},
		{429, "-1", 0},
		{429, "soon", 0},
		{429, "18446744073709551615", time.Minute},
		{429, "Sat, 01 Jan 2000 00:00:13 GMT", 3 * time.Second},
		{429, "Sat, 01 Jan 2000 00:00:00 GMT", 0},
		{429, "Fri, 31 Dec 9999 23:59:59 GMT", time.Minute},
	} {
		if got := redial.RetryAfter(c.status, http.Header{"Retry-After": {c.text}, "Date": {date}}); got != c.want {
			t.Errorf("status %d with %q: got %v, want %v", c.status, c.text, got, c.want)
		}
	}
}

func FuzzRetryAfter(f *testing.F) {
	for _, text := range []string{"1", "-1", "18446744073709551615", "Fri, 31 Dec 2100 23:59:59 GMT"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d := redial.RetryAfter(http.StatusTooManyRequests, http.Header{"Retry-After": {text}}); d < 0 || d > time.Minute {
			t.Error(d)
		}
	})
}
