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

// A wire splits one connection's traffic into protocol messages and classifies them.
type wire struct {
	// request reads one message from the client, and reports whether it is a write.
	request func(*bufio.Reader) (message []byte, write bool, err error)
	// reply reads one message from the server, and reports whether it is a change notification.
	reply func(*bufio.Reader) (message []byte, notice bool, err error)
	// unordered lets later requests overtake a delayed write.
	unordered bool
}

// wireProtocols holds the parser for each store that does not use HTTP.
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
				return // the listener was closed
			}
			g.all.Go(func() { serve(client) })
		}
	})
}

func (g *Gateway) closeAtEnd(ctx context.Context, c io.Closer) {
	g.all.Go(func() {
		<-ctx.Done()
		_ = c.Close() // unblocks the goroutine that is reading from c
	})
}

// relay forwards the messages of one connection. It ignores write errors, because the next read fails too.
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

// postgresWrite matches the pgstore statements that modify data.
var postgresWrite = regexp.MustCompile(`\.(commit|grant|end)_\d+\(|^UPDATE `)

func postgresWire() wire {
	// Each message starts with a type byte and a 4-byte length that includes itself. The startup message has no type byte.
	read := func(r *bufio.Reader, typeSize int) ([]byte, error) {
		head, err := readMore(r, nil, typeSize+4)
		if err != nil {
			return nil, err
		}
		return readMore(r, head, int(binary.BigEndian.Uint32(head[typeSize:]))-4)
	}
	var writes map[string]bool // whether each prepared statement, by name, is a write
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
			if message[0] == 'P' { // Parse ('P') holds a statement name and SQL; Bind ('B') holds a portal and a statement name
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
	// In a script call, the operation's name follows the last key. "commit" is followed by a mark, the number of conditions and the number
	// of writes, and counts as a write only if that last number is not zero.
	redisFullWrite = regexp.MustCompile(`}:log\r\n\$\d+\r\n(grant|renew|revoke|commit [\w :]*\r\n(\$\d+\r\n\d+\r\n){2}\$\d+\r\n[1-9])`)
	redisFullWait  = regexp.MustCompile(`(?s)^\*\d+\r\n\$5\r\nXREAD\r\n.*\r\nBLOCK\r\n`)
	redisFullItems = regexp.MustCompile(`^(%1|\*1\r\n\*2)\r\n\$\d+\r\n.*}:log\r\n`)
)

// redisFullWire returns the parser for RedisFull. Two kinds of replies count as notifications: entries from the log stream, and any reply
// on a connection that has issued a blocking XREAD.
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
	// Each message starts with a line of text. If a payload follows, the line's last word is the payload's size.
	read := func(subject string) func(*bufio.Reader) ([]byte, bool, error) {
		return func(r *bufio.Reader) ([]byte, bool, error) {
			line, err := r.ReadBytes('\n')
			words := strings.Fields(string(line))
			if err != nil || len(words) < 3 || !strings.HasSuffix(words[0], "PUB") && !strings.HasSuffix(words[0], "MSG") {
				return line, false, err
			}
			size, _ := strconv.Atoi(words[len(words)-1]) // both sides send well-formed messages
			message, err := readMore(r, line, size+len("\r\n"))
			return message, bytes.Contains(line, []byte(subject)), err
		}
	}
	return wire{request: read("PUB $KV."), reply: read(" $JS.ACK."), unordered: true}
}
