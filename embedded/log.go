package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// logger is etcd's logger. Etcd logs a fatal error when it cannot continue, and expects that
// this ends the process. Here it ends only the goroutine, with its deferred calls, and closes
// fatality.ch.
type logger struct {
	to    *slog.Logger
	attrs []slog.Attr
	state *fatality
}

// fatality holds the reason why etcd cannot continue. The first reason counts.
type fatality struct {
	once sync.Once
	ch   chan struct{} // closed when err is set
	err  error

	// removed is set if etcd stops in order because it is no member any more. It may have heard that from a peer, before it has applied its
	// removal. Then only its log tells.
	removed atomic.Bool
}

func newFatality() *fatality { return &fatality{ch: make(chan struct{})} }

func (f *fatality) set(err error) {
	f.once.Do(func() {
		f.err = err
		close(f.ch)
	})
}

// catch calls etcd, which may end the goroutine or panic instead of returning. Its other goroutines may then wait for that one
// forever, so catch does not wait for it after a fatal error.
func (f *fatality) catch(call func() error) error {
	done := make(chan error, 1)
	go func() {
		defer func() {
			if p := recover(); p != nil {
				f.set(fmt.Errorf("etcd: %v", p))
			}
		}()
		done <- call()
	}()
	select {
	case err := <-done:
		return err
	case <-f.ch:
		return fatalError{f.err}
	}
}

// fatalError is an error after which etcd did not return.
type fatalError struct{ error }

func (e fatalError) Unwrap() error { return e.error }

func newLogger(to *slog.Logger, state *fatality) *zap.Logger {
	core := &logger{to: to, state: state}
	return zap.New(core, zap.WithFatalHook(leave{}), zap.WithPanicHook(leave{}))
}

// leave ends the goroutine that logged.
type leave struct{}

// OnWrite implements zapcore.CheckWriteHook.
func (leave) OnWrite(*zapcore.CheckedEntry, []zapcore.Field) { runtime.Goexit() }

// Enabled implements zapcore.Core.
func (l *logger) Enabled(level zapcore.Level) bool {
	return level >= zapcore.WarnLevel || l.to.Enabled(context.Background(), levelOf(level))
}

// levelOf returns the slog level of an entry. Etcd warns about every connection that ends and
// every peer that is unreachable. That helps only to find a fault in etcd, so it is logged at
// Debug.
func levelOf(level zapcore.Level) slog.Level {
	if level >= zapcore.DPanicLevel {
		return slog.LevelError
	}
	return slog.LevelDebug
}

// With implements zapcore.Core.
func (l *logger) With(fields []zapcore.Field) zapcore.Core {
	more := *l
	more.attrs = slices.Concat(l.attrs, attrsOf(fields))
	return &more
}

// Check implements zapcore.Core.
func (l *logger) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if l.Enabled(e.Level) {
		return ce.AddCore(e, l)
	}
	return ce
}

// Write implements zapcore.Core.
func (l *logger) Write(e zapcore.Entry, fields []zapcore.Field) error {
	if e.Level >= zapcore.DPanicLevel {
		l.state.set(reason(e.Message, fields))
	}
	if e.Message == "server error" && strings.Contains(reason(e.Message, fields).Error(), "permanently removed") {
		l.state.removed.Store(true)
	}
	if level := levelOf(e.Level); l.to.Enabled(context.Background(), level) {
		l.to.LogAttrs(context.Background(), level, "etcd: "+e.Message, slices.Concat(attrsOf(fields), l.attrs)...)
	}
	return nil
}

// Sync implements zapcore.Core.
func (l *logger) Sync() error { return nil }

// reason returns an entry as an error, which wraps the error among its fields.
func reason(message string, fields []zapcore.Field) error {
	for _, f := range fields {
		if err, ok := f.Interface.(error); ok && f.Type == zapcore.ErrorType {
			return fmt.Errorf("etcd: %s: %w", message, err)
		}
	}
	return errors.New("etcd: " + message)
}

func attrsOf(fields []zapcore.Field) []slog.Attr {
	if len(fields) == 0 {
		return nil
	}
	to := zapcore.NewMapObjectEncoder()
	for _, f := range fields {
		f.AddTo(to)
	}
	attrs := make([]slog.Attr, 0, len(to.Fields))
	for _, f := range fields { // in their order
		if v, ok := to.Fields[f.Key]; ok {
			attrs = append(attrs, slog.Any(f.Key, v))
			delete(to.Fields, f.Key)
		}
	}
	return attrs
}
