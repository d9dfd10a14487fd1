package consulstore

import (
	"net/http"

	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/internal/silence"
)

// pools gives the reads that wait for a change their own connections. Most of them end by closing theirs, so the next one would take
// that of the heartbeats.
type pools struct {
	requests *redial.Transport
	waits    *silence.Transport
}

// RoundTrip implements http.RoundTripper.
func (p pools) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Query().Has("index") {
		return p.waits.RoundTrip(req)
	}
	return p.requests.RoundTrip(req)
}

// CloseIdleConnections is called by http.Client.
func (p pools) CloseIdleConnections() {
	p.requests.CloseIdleConnections()
	p.waits.CloseIdleConnections()
}
