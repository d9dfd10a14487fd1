package embedded

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// After a restore, the old cluster's leaders may still be running, and its tokens may be higher than those in the backup. So a restored
// server is "pending" as long as its marker file names a backup: it rejects all clients, waits for a majority, and reads restoreKey. Unless
// the key already names this backup, the server raises the tokens of all stores and makes their elections wait one TTL (see
// etcdstore.AfterRestore), and then writes the key. If two servers both do that, the wait merely restarts.
//
// Invariants:
//
//   - No client gets an answer before the tokens have been raised and the wait has started.
//   - A server that is restored or started late finds the key, and so does not end any term.

// restoreKey holds the checksum of the most recently restored backup.
const restoreKey = "tenure.servers/restore"

var errPending = status.Error(codes.Unavailable, "the server was restored, and is waiting for a majority")

// interceptors returns gRPC interceptors that reject clients while a restore is pending, and attach the health report to Status replies.
func (s *Server) interceptors() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			if err := s.admit(ctx); err != nil {
				return nil, err
			}
			s.addReport(ctx, info.FullMethod)
			return next(ctx, req)
		}),
		grpc.ChainStreamInterceptor(func(service any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
			if err := s.admit(stream.Context()); err != nil {
				return err
			}
			return next(service, stream)
		}),
	}
}

// finishRestore completes a pending restore, retrying on errors, and then lets clients in.
func (s *Server) finishRestore(ctx context.Context) error {
	for told := false; s.pending.Load(); told = true {
		err := s.protectStores(ctx)
		if err == nil {
			s.dir.marker.Backup = ""
			if err := s.dir.mark(s.conf.Name); err != nil {
				return err
			}
			s.pending.Store(false)
			s.conf.Logger.Info("restored; tokens have been raised, and each election waits for its TTL before it elects a leader", "server", s.conf.Name)
			return nil
		}
		if errors.Is(err, store.ErrUnsupported) || s.Err() != nil || !retry.Sleep(ctx, s.conf.ElectionTimeout) {
			return fmt.Errorf("server %q has not finished its restore: %w", s.conf.Name, errors.Join(err, s.Err(), ctx.Err()))
		}
		if !told {
			s.conf.Logger.Info("not serving yet", "server", s.conf.Name, "waits", "for its restore to finish", "error", err)
		}
	}
	return nil
}

func (s *Server) protectStores(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	res, err := s.own.Get(ctx, restoreKey)
	if err != nil || len(res.Kvs) > 0 && string(res.Kvs[0].Value) == s.dir.marker.Backup {
		return err
	}
	if err := s.dropOldAlarms(ctx); err != nil {
		return err
	}
	if err := etcdstore.AfterRestore(ctx, s.own); err != nil {
		return err
	}
	_, err = s.own.Put(ctx, restoreKey, s.dir.marker.Backup)
	return err
}
