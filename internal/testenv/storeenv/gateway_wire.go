//go:build unix

package storeenv

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/tenure-go/tenure/internal/testenv/redistest"
)

// wire reads the messages of one connection.
type wire struct {
	// request reads a message of the client, and reports whether it is a write.
	request func(*bufio.Reader) (message []byte, write bool, err error)
	// reply reads a message of the server, and reports whether it is the notification of a change.
	reply func(*bufio.Reader) (message []byte, notice bool, err error)
	// unordered: a request may pass a write that is delayed.
	unordered bool
}

// wireProtocols has the stores that do not speak HTTP.
var wireProtocols = map[Kind]func() wire{Postgres: postgresWire, Redis: redisWire, RedisFull: redisFullWire, NATS: natsWire, MySQL: mysqlWire}

func (g *Gateway) serveWire(l net.Listener, target string, speak func() wire) {
	g.accept(l, func(client net.Conn) { g.relay(client, target, speak()) })
}

// accept serves each client in a goroutine, until the test ends.
func (g *Gateway) accept(l net.Listener, serve func(net.Conn)) {
	g.closeAtEnd(g.ctx, l)
	g.all.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return // closed
			}
			g.all.Go(func() { serve(client) })
		}
	})
}

func (g *Gateway) closeAtEnd(ctx context.Context, c io.Closer) {
	g.all.Go(func() {
		<-ctx.Done()
		_ = c.Close() // this ends the goroutine that reads from it
	})
}

// relay passes the messages of one connection. It ignores the errors of writes: the next read fails, too.
func (g *Gateway) relay(client net.Conn, target string, w wire) {
	ctx, hangUp := context.WithCancel(g.ctx)
	defer hangUp()
	g.closeAtEnd(ctx, client)
	server, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	g.closeAtEnd(ctx, server)
	var losing atomic.Bool
	g.all.Go(func() {
		defer hangUp()
		for requests := bufio.NewReader(client); ; {
			message, write, err := w.request(requests)
			if err != nil {
				return
			}
			send := func() {
				if write && g.write() {
					losing.Store(true)
				}
				_, _ = server.Write(message)
			}
			if write && w.unordered {
				g.all.Go(send)
			} else {
				send()
			}
		}
	})
	for replies := bufio.NewReader(server); ; {
		message, notice, err := w.reply(replies)
		if err != nil || losing.Load() {
			return
		}
		if !g.hit(notice && g.muted.Load()) {
			_, _ = client.Write(message)
		}
	}
}

// readMore appends the next n bytes to a message.
func readMore(r *bufio.Reader, message []byte, n int) ([]byte, error) {
	more := make([]byte, max(n, 0))
	_, err := io.ReadFull(r, more)
	return append(message, more...), err
}

// postgresWrite matches the statements of pgstore that write.
var postgresWrite = regexp.MustCompile(`\.(commit|grant|end)_\d+\(|^UPDATE `)

func postgresWire() wire {
	// A message is a type and a length that counts itself. The first request has no type.
	read := func(r *bufio.Reader, typeSize int) ([]byte, error) {
		head, err := readMore(r, nil, typeSize+4)
		if err != nil {
			return nil, err
		}
		return readMore(r, head, int(binary.BigEndian.Uint32(head[typeSize:]))-4)
	}
	var writes map[string]bool // by the name of a prepared statement
	return wire{
		request: func(r *bufio.Reader) ([]byte, bool, error) {
			if writes == nil {
				writes = map[string]bool{}
				message, err := read(r, 0)
				return message, false, err
			}
			message, err := read(r, 1)
			if err != nil {
				return nil, false, err
			}
			first, rest, _ := strings.Cut(string(message[5:]), "\x00")
			second, _, _ := strings.Cut(rest, "\x00")
			if message[0] == 'P' { // Parse has a name and a statement; Bind has a portal and a name
				writes[first] = postgresWrite.MatchString(second)
			}
			return message, message[0] == 'B' && writes[second], nil
		},
		reply: func(r *bufio.Reader) ([]byte, bool, error) {
			message, err := read(r, 1)
			return message, err == nil && message[0] == 'A', err
		},
	}
}

var (
	redisScript = regexp.MustCompile(`^\*\d+\r\n\$\d+\r\n(?i:eval|evalsha)\r\n`)
	redisNotice = regexp.MustCompile(`^[*>]3\r\n\$7\r\nmessage\r\n`)
)

func redisWire() wire {
	read := func(special *regexp.Regexp) func(*bufio.Reader) ([]byte, bool, error) {
		return func(r *bufio.Reader) ([]byte, bool, error) {
			message, err := redistest.ReadValue(r)
			return message, special.Match(message), err
		}
	}
	return wire{request: read(redisScript), reply: read(redisNotice)}
}

var (
	// The operation of the script follows its last key. A commit then has a mark, and the numbers of its conditions and writes.
	redisFullWrite = regexp.MustCompile(`}:log\r\n\$\d+\r\n(grant|renew|revoke|commit \w*\r\n(\$\d+\r\n\d+\r\n){2}\$\d+\r\n[1-9])`)
	redisFullWait  = regexp.MustCompile(`(?s)^\*\d+\r\n\$5\r\nXREAD\r\n.*\r\nBLOCK\r\n`)
	redisFullItems = regexp.MustCompile(`^(%1|\*1\r\n\*2)\r\n\$\d+\r\n.*}:log\r\n`)
)

// redisFullWire takes items of the stream for notices, and all replies on a connection that has waited for items.
func redisFullWire() wire {
	var waits atomic.Bool
	return wire{
		request: func(r *bufio.Reader) ([]byte, bool, error) {
			message, err := redistest.ReadValue(r)
			if redisFullWait.Match(message) {
				waits.Store(true)
			}
			return message, redisFullWrite.Match(message), err
		},
		reply: func(r *bufio.Reader) ([]byte, bool, error) {
			message, err := redistest.ReadValue(r)
			return message, waits.Load() || redisFullItems.Match(message), err
		},
	}
}

func natsWire() wire {
	// A message is a line. If it has a payload, the line ends with the size of that.
	read := func(subject string) func(*bufio.Reader) ([]byte, bool, error) {
		return func(r *bufio.Reader) ([]byte, bool, error) {
			line, err := r.ReadBytes('\n')
			words := strings.Fields(string(line))
			if err != nil || len(words) < 3 || !strings.HasSuffix(words[0], "PUB") && !strings.HasSuffix(words[0], "MSG") {
				return line, false, err
			}
			size, _ := strconv.Atoi(words[len(words)-1]) // both sides keep the protocol
			message, err := readMore(r, line, size+len("\r\n"))
			return message, bytes.Contains(line, []byte(subject)), err
		}
	}
	return wire{request: read("PUB $KV."), reply: read(" $JS.ACK."), unordered: true}
}
