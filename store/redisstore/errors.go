package redisstore

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"syscall"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store"
)

// answerIn returns the text of the Redis error reply that err wraps, or "" if err is not a reply from the server.
func answerIn(err error) string {
	answer, ok := errors.AsType[redis.Error](err)
	if !ok {
		return ""
	}
	if outer, inner, ok := strings.Cut(answer.Error(), ": -"); ok && strings.HasPrefix(outer, "ERR Error running script") {
		return inner // Redis 6 adds a prefix to errors raised inside a script
	}
	return answer.Error()
}

const (
	noLogin        = "NOAUTH"
	noPermission   = "NOPERM"
	outOfMemory    = "OOM"
	unknownCommand = "ERR unknown command"
)

// answered reports whether err wraps a Redis error reply that begins with text.
func answered(err error, text string) bool { return strings.HasPrefix(answerIn(err), text) }

// answers maps the prefixes of Redis error replies to store errors and advice. Any other reply is treated as transient.
var answers = []struct {
	begins string
	kind   error
	remedy string
}{
	{noLogin, store.ErrDenied, noPassword},
	{"ERR Protocol error: unauthenticated", store.ErrDenied, noPassword}, // sent instead of NOAUTH for a long command
	{"WRONGPASS", store.ErrDenied, "check the user and the password"},
	{"ERR invalid password", store.ErrDenied, "check the password"},
	{"ERR Client sent AUTH", store.ErrDenied, "the server has no password: remove it from the URL and from " + passwordEnv},
	{"ERR AUTH ", store.ErrDenied, "the server has no password: remove it from the URL and from " + passwordEnv},
	{"ERR wrong number of arguments for 'auth'", store.ErrDenied, "the server has no users: remove the user from the URL"},
	{"DENIED", store.ErrDenied, "the server is in protected mode: give it a password"},
	{noPermission, store.ErrDenied, ""},
	{"ERR DB index is out of range", store.ErrInvalid, `the server has no such database: choose a number below its setting "databases", such as 0`},
	{"WRONGTYPE", store.ErrInvalid, foreignKey},
	{"MOVED", store.ErrUnsupported, inCluster},
	{"CROSSSLOT", store.ErrUnsupported, inCluster},
	{"ERR SELECT is not allowed in cluster mode", store.ErrUnsupported, onlyDatabase0},
	{outOfMemory, store.ErrUnavailable, fullMemory},
	{"MISCONF", store.ErrUnavailable, "the server refuses writes until it can save its data: check its disk and its log"},
	{"LOADING", store.ErrUnavailable, ""},
}

const (
	noPassword  = "the server requires a password: put it in the URL; the tenure command also reads " + passwordEnv
	foreignKey  = "another program uses the store's key: choose another key with key=NAME or Options.Key, or use another database"
	inCluster   = "the server belongs to a Redis Cluster, which needs a full store: add name=NAME to the URL, or set Options.Name"
	withoutWait = "writes cannot wait for replicas: allow this command, or set replicas=0 and accept that two members may lead after a failover"
	fullMemory  = "the server's memory is full: raise maxmemory, or delete keys"
)

// fail wraps err in the matching sentinel error of package store, and adds advice if there is any.
func fail(err error) error {
	switch {
	case answered(err, "READONLY"):
		return errReplica
	case answered(err, unknownCommand):
		answer, _, _ := strings.Cut(answerIn(err), ",") // drop the quoted arguments, which may include a password
		remedy := "the store needs this command: remove its rename-command, or use another server"
		if strings.Contains(strings.ToUpper(answer), "WAIT") {
			remedy = withoutWait
		}
		return fmt.Errorf("%w: redis: %s: %s", store.ErrUnsupported, answer, remedy)
	}
	remedy, kind := kindOf(err)
	if remedy == "" {
		return fmt.Errorf("%w: redis: %w", kind, err)
	}
	return fmt.Errorf("%w: redis: %s (%w)", kind, remedy, err)
}

func kindOf(err error) (remedy string, kind error) {
	for _, a := range answers {
		if answered(err, a.begins) {
			return a.remedy, a.kind
		}
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "the server's certificate cannot be trusted: specify its CA with cacert=FILE, and use a host name that the certificate lists", store.ErrDenied
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return "the server does not use TLS on this port: use its TLS port, or redis://", store.ErrInvalid
	}
	if _, ok := errors.AsType[*net.AddrError](err); ok {
		return "check the host and the port", store.ErrInvalid
	}
	op, ok := errors.AsType[*net.OpError](err)
	switch {
	case !ok:
	case credentials.RefusesCertificate(err):
		return "the server wants a client certificate that it trusts: specify one with cert=FILE and certkey=FILE", store.ErrDenied
	case op.Op == "dial" && op.Net == "unix" && errors.Is(err, fs.ErrPermission):
		return "this user may not use the socket: check its group, and the server's setting unixsocketperm", store.ErrDenied
	case op.Op == "dial" && op.Net == "unix" && errors.Is(err, syscall.EINVAL):
		return "a socket path is limited to about 100 bytes: use a shorter path", store.ErrInvalid
	}
	return "", store.ErrUnavailable
}

// isPermanent reports whether err, which must come from fail, is an error that retrying won't fix.
func isPermanent(err error) bool { return err != nil && !errors.Is(err, store.ErrUnavailable) }

// combineErrors returns a single error for several servers that all failed. The result is permanent only if every failure is, because an
// unreachable server may accept the client once it is back.
func combineErrors(failures []error) error {
	refused := slices.IndexFunc(failures, isPermanent)
	away := slices.IndexFunc(failures, func(err error) bool { return !isPermanent(err) })
	if refused < 0 || away < 0 {
		return failures[len(failures)-1]
	}
	return fmt.Errorf("%w; another server failed with: %s", failures[away], failures[refused].Error())
}
