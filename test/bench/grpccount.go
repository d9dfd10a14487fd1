package bench

import (
	"bytes"
	"sync/atomic"
)

// grpcCounter counts the messages that a client sends on one gRPC connection without TLS. That includes the requests within a stream, such
// as the probes of a watch. It counts nothing on other connections.
type grpcCounter struct {
	messages *atomic.Int64
	pending  []byte // the start of a frame, or of the preface
	begun    bool   // the preface of HTTP/2 has passed
	other    bool   // the connection has another protocol
}

func (c *grpcCounter) Write(b []byte) (int, error) {
	const (
		preface   = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
		header    = 9 // bytes before a frame's payload
		dataFrame = 0
		fullFrame = 16 << 10 // a long message continues in the next frame
	)
	if c.other {
		return len(b), nil
	}
	c.pending = append(c.pending, b...)
	if !c.begun && len(c.pending) >= len(preface) {
		c.pending, c.begun = bytes.CutPrefix(c.pending, []byte(preface))
		c.other = !c.begun
	}
	for c.begun && len(c.pending) >= header {
		size := int(c.pending[0])<<16 | int(c.pending[1])<<8 | int(c.pending[2])
		if len(c.pending) < header+size {
			break
		}
		if c.pending[3] == dataFrame && size > 0 && size != fullFrame {
			c.messages.Add(1)
		}
		c.pending = c.pending[header+size:]
	}
	return len(b), nil
}
