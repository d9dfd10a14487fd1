package redial

import (
	"net/http"
	"strconv"
	"time"
)

// longestRetryAfter caps Retry-After, so that one bad response cannot stall a member for hours.
const longestRetryAfter = time.Minute

// RetryAfter returns how long a response with the status 429 or 5xx asks the client to wait, at most a minute. The header holds a number of
// seconds or a date. The result is 0 for any other status or text.
func RetryAfter(status int, header http.Header) time.Duration {
	if status != http.StatusTooManyRequests && status < http.StatusInternalServerError {
		return 0
	}
	text := header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 64); err == nil {
		return time.Duration(min(seconds, uint64(longestRetryAfter/time.Second))) * time.Second
	}
	date, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(header.Get("Date")) // the server's clock may differ from ours
	if err != nil {
		now = time.Now()
	}
	return min(max(date.Sub(now), 0), longestRetryAfter)
}
