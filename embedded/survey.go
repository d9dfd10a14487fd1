package embedded

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	grpccreds "google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// reportKey is the gRPC metadata key with which a caller of etcd's Status requests a health report. The reply carries the report as JSON in
// a header of the same name. Plain etcd servers ignore it.
const reportKey = "tenure-report-bin"

// askTimeout is the timeout for querying one server. It is longer than the server's own health check takes.
const askTimeout = 5 * time.Second

var errJoining = errors.New("it is still joining, and has no vote")

// Servers asks each server in a cluster for its health, and returns the results sorted by name. It works without a majority. To get a
// client, see [Server.Reader] and etcdstore.Store.Client.
//
// It returns an error only if no server answers or ctx ends.
func Servers(ctx context.Context, client *clientv3.Client) ([]Health, error) {
	found, err := survey(ctx, client)
	var all []Health
	for _, f := range found {
		all = append(all, f.health())
	}
	return all, err
}

// surveyed is what survey has found out about one server.
type surveyed struct {
	report
	id       uint64
	endpoint string       // the client URL that was queried
	applied  uint64       // index of the last Raft entry that it has applied
	members  []*pb.Member // the membership according to this server
	err      error
}

// name returns the server's name, or its peer URL if it has never been started.
func (s *surveyed) name() string { return cmp.Or(s.Health.Name, s.Health.Peer) }

// survey queries every server in the cluster: first the client's endpoints, and then any other members that those report.
func survey(ctx context.Context, client *clientv3.Client) ([]surveyed, error) {
	answers := askServers(ctx, client, client.Endpoints())
	best := slices.MaxFunc(answers, byFreshness)
	if best.err != nil || best.members == nil {
		var reasons []string
		for _, a := range answers {
			reasons = append(reasons, a.endpoint+": "+cmp.Or(a.err, errJoining).Error())
		}
		return nil, errors.New("no server answers: " + strings.Join(reasons, "; "))
	}
	find := func(m *pb.Member) int {
		if i := slices.IndexFunc(answers, func(a surveyed) bool { return a.id == m.ID }); i >= 0 {
			return i
		}
		return slices.IndexFunc(answers, func(a surveyed) bool { return slices.Contains(m.ClientURLs, a.endpoint) })
	}
	var more []string
	for _, m := range best.members {
		if find(m) < 0 {
			more = append(more, m.ClientURLs...)
		}
	}
	answers = append(answers, askServers(ctx, client, more)...)

	var all []surveyed
	for _, m := range best.members {
		one := surveyed{err: errors.New("it has never served; check its log for the reason")}
		if i := find(m); i >= 0 {
			one = answers[i]
		}
		if one.err == nil && one.id != m.ID {
			one.err = fmt.Errorf("another server answers at %s", one.endpoint)
		}
		if one.err != nil {
			name := cmp.Or(m.Name, first(m.PeerURLs))
			one.report = report{Troubles: map[string]string{aboutServer + name: lostText(name, one.err)}}
		}
		one.id = m.ID
		one.Health.Member = Member{Name: m.Name, Client: first(m.ClientURLs), Peer: first(m.PeerURLs), Leader: one.Health.Leader, Voter: !m.IsLearner}
		all = append(all, one)
	}
	reconcile(all)
	slices.SortFunc(all, func(a, b surveyed) int { return strings.Compare(a.Health.Name, b.Health.Name) })
	return all, ctx.Err()
}

// reconcile corrects each server's list of problems in light of the other servers' answers.
func reconcile(all []surveyed) {
	for _, one := range all {
		for _, other := range all {
			switch {
			case one.err != nil:
			case other.err != nil: // the unreachable server's own entry already reports this
				delete(one.Troubles, aboutServer+other.name())
			case other.Health.Majority && one.Health.Voter && !one.Health.Majority: // do not advise a restore, which would lose writes
				one.Troubles[aboutMajority] = "this server is disconnected or lagging, but the others have a majority; if this persists, check its network and its disk"
			}
		}
	}
}

// byFreshness orders servers from least to most up to date.
func byFreshness(a, b surveyed) int {
	rank := func(s surveyed) int {
		switch {
		case s.err != nil || s.members == nil:
			return 0
		case !s.Health.Majority:
			return 1
		}
		return 2
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.applied, b.applied))
}

func askServers(ctx context.Context, client *clientv3.Client, endpoints []string) []surveyed {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	all := make([]surveyed, len(endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range endpoints {
		asking.Go(func() {
			one := &all[i]
			one.endpoint = endpoint
			one.err = withServer(client, endpoint, func(conn *grpc.ClientConn) error { return one.ask(ctx, conn) })
		})
	}
	asking.Wait()
	return all
}

// withServer connects to one server and passes the connection to the callback use. It returns the callback's error without gRPC's wrapping.
func withServer(client *clientv3.Client, endpoint string, use func(*grpc.ClientConn) error) error {
	conn, err := client.Dial(endpoint)
	if err == nil {
		err = use(conn)
		_ = conn.Close() // all replies have been received
	}
	s, fromGRPC := err.(interface{ GRPCStatus() *status.Status }) // not errors.As: a wrapping error has its own text to keep
	if !fromGRPC {
		return err
	}
	text := s.GRPCStatus().Message()
	if _, cause, found := strings.Cut(text, `desc = "transport: `); found {
		text = strings.TrimPrefix(strings.TrimSuffix(cause, `"`), "Error while dialing: ")
	}
	return errors.New(strings.ReplaceAll(text, context.DeadlineExceeded.Error(), "no answer in time"))
}

func (s *surveyed) ask(ctx context.Context, conn *grpc.ClientConn) error {
	var header metadata.MD
	var from peer.Peer
	asking := metadata.AppendToOutgoingContext(ctx, reportKey, "")
	res, err := pb.NewMaintenanceClient(conn).Status(asking, &pb.StatusRequest{}, grpc.Header(&header), grpc.Peer(&from))
	if err != nil {
		return err
	}
	s.id, s.applied = res.Header.MemberId, res.RaftAppliedIndex
	s.report = report{Health: Health{Answers: true}, Troubles: map[string]string{}}
	if res.IsLearner { // a learner rejects all other requests
		s.Troubles[aboutMajority] = errJoining.Error()
		return nil
	}
	list, err := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{})
	if err != nil {
		return err
	}
	s.members = list.Members
	if json.Unmarshal([]byte(first(header.Get(reportKey))), &s.report) != nil {
		s.infer(ctx, conn, res, from)
	}
	s.Health.Leader = s.Health.Majority && res.Leader == s.id
	return nil
}

// infer builds a health report from standard etcd calls, for a server that does not send its own report.
func (s *surveyed) infer(ctx context.Context, conn *grpc.ClientConn, res *pb.StatusResponse, from peer.Peer) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	_, err := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{Linearizable: true})
	s.Health.Majority = err == nil
	s.noteMajority()
	s.noteSpace(res.DbSize, res.DbSizeQuota)
	if slices.ContainsFunc(res.Errors, func(text string) bool { return strings.Contains(text, pb.AlarmType_NOSPACE.String()) }) {
		s.noteAlarm(&pb.AlarmMember{Alarm: pb.AlarmType_NOSPACE}, s.id)
	}
	if info, ok := from.AuthInfo.(grpccreds.TLSInfo); ok {
		s.noteExpiry(info.State.PeerCertificates)
	}
}

func first(all []string) string {
	if len(all) == 0 {
		return ""
	}
	return all[0]
}

// addReport attaches this server's health report to the reply, if the call is a Status request that asks for it (see reportKey).
func (s *Server) addReport(ctx context.Context, method string) {
	if method != pb.Maintenance_Status_FullMethodName || !s.serving.Load() || metadata.ValueFromIncomingContext(ctx, reportKey) == nil {
		return
	}
	if text, err := json.Marshal(s.check(ctx)); err == nil {
		_ = grpc.SetHeader(ctx, metadata.Pairs(reportKey, string(text))) // on failure, the caller infers a report
	}
}
