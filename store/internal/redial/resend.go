package redial

import (
	"bytes"
	"io"
	"net/http"

	"github.com/tenure-go/tenure/store/internal/silence"
)

// This file has what Renewing and Token need to send a request again with other credentials.

// maxDenial limits the text of an answer that denies a request.
const maxDenial = 64 << 10

// denied reports whether there is an answer, and it refuses the credentials or their rights. The request then had no effect.
func denied(res *http.Response) bool {
	return res != nil && (res.StatusCode == http.StatusUnauthorized || res.StatusCode == http.StatusForbidden)
}

// rewind returns a copy of a request that was sent, unless its body cannot be read again.
func rewind(req *http.Request) (again *http.Request, ok bool) {
	again = req.Clone(req.Context())
	if req.GetBody == nil {
		return again, req.Body == nil || req.Body == http.NoBody
	}
	body, err := req.GetBody()
	again.Body = body
	return again, err == nil
}

// detach reads a denial into memory, which frees its connection. res may be nil.
func detach(res *http.Response) {
	if res == nil {
		return
	}
	text, _ := io.ReadAll(io.LimitReader(res.Body, maxDenial)) // the status says enough
	_ = res.Body.Close()
	res.Body = io.NopCloser(bytes.NewReader(text))
}

// closeIdle also reaches the connections behind the wrappers of client-go.
func closeIdle(rt http.RoundTripper) { (&silence.Transport{Next: rt}).CloseIdleConnections() }
