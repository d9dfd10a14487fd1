package route

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
)

// maxReplay is the size of the largest body that is buffered so that the request can be retried.
const maxReplay = 64 << 10

// payload is the body of a request that may have to be sent more than once.
type payload struct {
	kept []byte // the buffered body, if it is short
	long *revocableBody
}

// newPayload buffers r's body if it is short. A longer body, or one of unknown length, is streamed.
func newPayload(r *http.Request) (*payload, error) {
	switch {
	case r.Body == nil || r.Body == http.NoBody || r.ContentLength == 0:
		return &payload{}, nil
	case r.ContentLength < 0 || r.ContentLength > maxReplay:
		return &payload{long: &revocableBody{Reader: r.Body}}, nil
	}
	kept := make([]byte, r.ContentLength)
	_, err := io.ReadFull(r.Body, kept)
	return &payload{kept: kept}, err
}

// open returns a reader for the whole body. It returns false if the body is streamed and has already been partly read.
func (p *payload) open() (io.ReadCloser, bool) {
	if p.long != nil {
		p.long.revoke()
		if p.long.state.Load() == spent {
			return nil, false
		}
		p.long = &revocableBody{Reader: p.long.Reader}
		return p.long, true
	}
	return p.again(), true
}

// again returns a new reader for the buffered body.
func (p *payload) again() io.ReadCloser { return io.NopCloser(bytes.NewReader(p.kept)) }

// revocableBody is a streamed body that can be taken back for another attempt, as long as nothing has been read from it. Once it is
// revoked, reads by the old attempt fail.
type revocableBody struct {
	io.Reader
	state atomic.Int32
}

const (
	fresh int32 = iota
	begun
	revoked // before the first read
	spent   // revoked after the first read
)

func (u *revocableBody) Read(b []byte) (int, error) {
	if !u.state.CompareAndSwap(fresh, begun) && u.state.Load() != begun {
		return 0, errors.New("route: the attempt to send the body has ended")
	}
	return u.Reader.Read(b)
}

func (u *revocableBody) revoke() {
	if !u.state.CompareAndSwap(fresh, revoked) {
		u.state.CompareAndSwap(begun, spent)
	}
}

// Close ends the attempt. It leaves the client's body open for the next one; the server closes that.
func (u *revocableBody) Close() error {
	u.revoke()
	return nil
}
