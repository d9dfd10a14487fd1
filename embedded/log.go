package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// logger adapts etcd's zap logging to slog. When etcd cannot continue, it logs a fatal error and expects the process to exit. Here, only
// the calling goroutine exits, after running its deferred calls, and the error is recorded in state.
type logger struct {
	to    *slog.Logger
	attrs []slog.Attr
	state *fatalState
}

// fatalState records why etcd cannot continue. Only the first error is kept.
type fatalState struct {
	log  *slog.Logger
	once sync.Once
	ch   chan struct{} // closed when err is set
	err  error

	// removed is set if etcd shuts down because this server is no longer a member. Etcd may learn that from a peer before it has applied
	// the removal, in which case the only evidence is a log message.
	removed atomic.Bool
}

func newFatalState(log *slog.Logger) *fatalState {
	return &fatalState{log: log, ch: make(chan struct{})}
}

func (f *fatalState) set(err error) {
	f.once.Do(func() {
		f.err = err
		close(f.ch)
	})
}

// catch runs a call into etcd, which may panic or exit its goroutine instead of returning. After a fatal error in any of etcd's goroutines,
// the call may also block forever, so catch then returns without waiting for it.
func (f *fatalState) catch(call func() error) error {
	done := make(chan error, 1)
	go func() {
		defer func() {
			if p := recover(); p != nil {
				f.log.Error("etcd has panicked", "error", p, "stack", string(debug.Stack()))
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

// fatalError is returned by catch when etcd failed fatally instead of returning.
type fatalError struct{ error }

func (e fatalError) Unwrap() error { return e.error }

func newLogger(to *slog.Logger, state *fatalState) *zap.Logger {
	core := &logger{to: to, state: state}
	return zap.New(core, zap.WithFatalHook(goexitHook{}), zap.WithPanicHook(goexitHook{}))
}

// goexitHook makes a fatal log entry exit the goroutine instead of the process.
type goexitHook struct{}

// OnWrite implements zapcore.CheckWriteHook.
func (goexitHook) OnWrite(*zapcore.CheckedEntry, []zapcore.Field) { runtime.Goexit() }

// Enabled implements zapcore.Core.
func (l *logger) Enabled(level zapcore.Level) bool {
	return level >= zapcore.WarnLevel || l.to.Enabled(context.Background(), levelOf(level))
}

// levelOf maps a zap level to a slog level. Everything but fatal errors becomes Debug, because etcd warns about every closed connection and
// every unreachable peer, which is useful only for debugging etcd itself.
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

// reason converts a log entry to an error. If one of the fields is an error, the result wraps it.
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
	for _, f := range fields { // range over fields, not the map, to keep their order
		if v, ok := to.Fields[f.Key]; ok {
			attrs = append(attrs, slog.Any(f.Key, v))
			delete(to.Fields, f.Key)
		}
	}
	return attrs
}
