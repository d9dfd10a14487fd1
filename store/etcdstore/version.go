package etcdstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/tenure-go/tenure/store"
)

// oldest is the first version whose leases and watches keep the contract; the
// package's documentation says why. 3.6.0 has all of it.
var oldest = [3]int{3, 5, 13}

// stragglers is how much longer the other endpoints may take when one has answered. An endpoint
// that is down must not delay Open.
const stragglers = time.Second

// server is the answer of one endpoint.
type server struct {
	endpoint string
	version  string // "" if unknown
	refused  bool   // it does not report its version to this user
	slow     bool   // if it has not answered: more time may help
}

// survey asks all endpoints for their versions, and returns those that answer. It fails if none
// does.
func survey(ctx context.Context, client *clientv3.Client, conf Config, login *login) ([]server, error) {
	found, err := askAll(ctx, client, nil)
	if err != nil {
		return nil, err
	}
	return askRefused(ctx, client, conf, login, found)
}

// askRefused asks all endpoints again, as the user, if one of them has refused to report its
// version without a login.
func askRefused(ctx context.Context, client *clientv3.Client, conf Config, login *login, found []server) ([]server, error) {
	if !slices.ContainsFunc(found, func(s server) bool { return s.refused }) {
		return found, nil
	}
	signed, _, err := login.sign(ctx)
	if ended(err) {
		err = failed(err, "log in")
	}
	if errors.Is(err, store.ErrUnavailable) {
		err = fmt.Errorf("%w; while etcd has no leader it checks no password, and a client certificate still works", err)
	}
	if err != nil {
		return nil, err
	}
	return askAll(signed, client, func(endpoint string) string { return publicVersion(ctx, endpoint, conf) })
}

// askAll asks all endpoints. If a server reports its version only to other users, that is an
// answer, too. Its version is then taken from otherwise, if that is not nil.
func askAll(ctx context.Context, client *clientv3.Client, otherwise func(endpoint string) string) ([]server, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		server
		err error
	}
	endpoints := client.Endpoints()
	answers := make(chan answer)
	for _, endpoint := range endpoints {
		go func() {
			s, err := ask(ctx, client, endpoint, otherwise)
			answers <- answer{s, err}
		}()
	}
	var found []server
	var refused error
	var silent []string
	var untrusted int
	var slow bool
	for range endpoints { // all of them, so that no goroutine is left
		a := <-answers
		if a.err != nil {
			if err := failed(a.err, a.endpoint); !errors.Is(err, store.ErrUnavailable) {
				refused = err // an answer after all
			}
			if distrusted(reason(a.err)) {
				untrusted++
			}
			slow = slow || a.slow
			silent = append(silent, a.endpoint+": "+reason(a.err))
			continue
		}
		found = append(found, a.server)
		if len(found) == 1 {
			defer time.AfterFunc(stragglers, cancel).Stop()
		}
	}
	switch {
	case len(found) > 0:
		slices.SortFunc(found, func(a, b server) int { return cmp.Compare(a.endpoint, b.endpoint) })
		return found, nil
	case refused != nil:
		return nil, refused
	}
	slices.Sort(silent)
	if most(untrusted, len(endpoints)) {
		return nil, fmt.Errorf("%w: etcd: no endpoint can be used: %s", store.ErrInvalid, strings.Join(silent, "; "))
	}
	err := unavailable("no endpoint answers: %s", strings.Join(silent, "; "))
	if slow && ctx.Err() != nil {
		return nil, slowError{err}
	}
	return nil, err
}

// slowError says that no endpoint has answered, but one may only need more time.
type slowError struct{ error }

func (e slowError) Unwrap() error { return e.error }

// failsQuickly waits for the first attempt to connect, and reports whether it has failed before any time limit. The error would not
// tell, because gRPC passes on only its text.
func failsQuickly(ctx context.Context, conn *grpc.ClientConn) bool {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout*3/4)
	defer cancel()
	conn.Connect()
	return conn.WaitForStateChange(ctx, connectivity.Idle) && conn.WaitForStateChange(ctx, connectivity.Connecting) &&
		conn.GetState() == connectivity.TransientFailure && ctx.Err() == nil
}

// ask asks only the given endpoint.
func ask(ctx context.Context, client *clientv3.Client, endpoint string, otherwise func(string) string) (server, error) {
	s := server{endpoint: endpoint}
	conn, err := client.Dial(endpoint)
	if err != nil {
		return s, err
	}
	defer func() { _ = conn.Close() }() // nothing was written
	s.slow = !failsQuickly(ctx, conn)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	res, err := pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{}, grpc.WaitForReady(true), once(cancel))
	if err != nil && errors.Is(failed(err, endpoint), store.ErrDenied) {
		s.refused = true
		if otherwise != nil {
			s.version = otherwise(endpoint)
		}
		return s, nil
	}
	s.version = res.GetVersion()
	return s, err
}

// fit refuses servers that are too old.
func fit(found []server) error {
	var old []string
	for _, f := range found {
		if f.refused && f.version == "" {
			continue // only newer versions refuse
		}
		if v, ok := parseVersion(f.version); !ok || slices.Compare(v[:], oldest[:]) < 0 {
			old = append(old, fmt.Sprintf("%s runs %s", f.endpoint, cmp.Or(f.version, "an unknown version")))
		}
	}
	if old == nil {
		return nil
	}
	return fmt.Errorf("%w: etcd: %s; older servers than %d.%d.%d may end leases that were renewed (etcd issue 15247): upgrade them",
		store.ErrUnsupported, strings.Join(old, ", "), oldest[0], oldest[1], oldest[2])
}

// parseVersion parses "3.5.13". It treats "3.6.0-rc.1" as 3.6.0.
func parseVersion(text string) (v [3]int, ok bool) {
	text, _, _ = strings.Cut(text, "-")
	text, _, _ = strings.Cut(text, "+")
	_, err := fmt.Sscanf(text, "%d.%d.%d", &v[0], &v[1], &v[2])
	return v, err == nil
}
