package kubestore

import (
	"context"
	"strconv"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/regstore"
)

// readTimeout is the default and minimum timeout of a request (see timeoutOf). It does not apply to watches, which run until the API server
// ends them.
const readTimeout = 10 * time.Second

func stateOf(l *coordination.Lease) regstore.State {
	value, err := valueOf(l)
	return regstore.State{Version: versionOf(l), Value: value, Err: err}
}

// number returns the resourceVersion part of a version. It increases with every change in the cluster, so it can be used to order versions.
func number(version regstore.Version) uint64 {
	text, _, _ := strings.Cut(string(version), " ")
	n, _ := strconv.ParseUint(text, 10, 64) // an invalid version yields 0, which sorts first
	return n
}

// Changed implements regstore.Registers.
func (o *objects) Changed(ctx context.Context, name string, version regstore.Version) error {
	_, _, err := o.Next(ctx, name, version)
	return err
}

// Next implements regstore.Notifier.
func (o *objects) Next(ctx context.Context, name string, version regstore.Version) (value []byte, now regstore.Version, err error) {
	err = o.silence.Watch(ctx, func(ctx context.Context) error { // Next also sends reads, which hang on a dead connection
		value, now, err = o.seen.Next(ctx, name, version)
		return err
	})
	return value, now, err
}

// Peek implements regstore.Notifier.
func (o *objects) Peek(name string) ([]byte, regstore.Version, bool) { return o.seen.Peek(name) }

// Refresh implements regstore.Refresher.
func (o *objects) Refresh(ctx context.Context, name string, known regstore.Version) ([]byte, regstore.Version, error) {
	return o.seen.Refresh(ctx, name, known)
}

// same reports whether the book (the Lease that holds the store's state) is still at version. It asks for the Table format that kubectl
// prints, because every other format includes the annotations, and with them the whole state.
func (o *objects) same(ctx context.Context, version regstore.Version) (bool, error) {
	var row meta.Table
	err := o.read(ctx, o.store, &row, func() *rest.Request {
		return o.client.Get().Name(o.store).SetHeader("Accept", "application/json;as=Table;g=meta.k8s.io;v=v1,application/json").
			Param("includeObject", string(meta.IncludeNone)).
			Param("-", "true") // TableOptions.NoHeaders; omits 1.3 kB of column descriptions, if the server supports it
	})
	if err != nil && !objectMissing(err) {
		return false, o.fail(err)
	}
	resource, _ := parts(version)
	return err == nil && row.ResourceVersion == resource, nil
}

// follow lists and then watches the book (the Lease that holds the store's state), and feeds the changes to o.seen. It returns when the API
// server ends the watch or the resourceVersion has expired. It also returns when any other request goes unanswered, because the watch's
// connection may be dead too.
func (o *objects) follow(ctx context.Context) error {
	ctx, cancel := o.silence.UntilLoss(ctx)
	defer cancel()
	var found coordination.LeaseList
	var w watch.Interface
	err := o.do(ctx, listing, &found, o.book)
	if err == nil {
		w, err = o.watch(ctx, o.book().Param("resourceVersion", found.ResourceVersion))
	}
	o.denied.Store(apierrors.IsForbidden(err))
	if o.denied.Load() {
		retry.Sleep(ctx, readTimeout) // back off, then retry in case the RBAC role has been fixed
	}
	if err != nil {
		return err
	}
	defer w.Stop()
	all := map[string]regstore.State{}
	for i := range found.Items { // the field selector matches at most one Lease
		o.known.note(&found.Items[i], false)
		all[regstore.Book] = stateOf(&found.Items[i])
	}
	o.seen.Begin(number(regstore.Version(found.ResourceVersion)), all)
	for event := range w.ResultChan() {
		l, ok := event.Object.(*coordination.Lease)
		if event.Type == watch.Error || !ok {
			return nil
		}
		now := regstore.State{}
		if event.Type == watch.Deleted {
			o.known.forget(l.Name)
		} else {
			o.known.note(l, true)
			now = stateOf(l)
		}
		o.seen.Set(number(versionOf(l)), regstore.Book, now)
	}
	return nil
}

// StreamRegister watches the Lease that another member renews, which saves package regstore most of its reads of that Lease. It reports no
// error, because regstore reads whatever the watch does not show.
func (o *objects) StreamRegister(ctx context.Context, name string, each func([]byte, regstore.Version)) {
	if o.denied.Load() {
		return
	}
	ctx, cancel := o.silence.UntilLoss(ctx)
	defer cancel()
	w, err := o.watch(ctx, o.only(o.streamClient, name).Param("resourceVersion", "0")) // starts from the API server's cache
	if err != nil {
		return
	}
	defer w.Stop()
	for event := range w.ResultChan() {
		l, ok := event.Object.(*coordination.Lease)
		if !ok || event.Type == watch.Deleted {
			return
		}
		if now := stateOf(l); now.Err == nil {
			each(now.Value, now.Version)
		}
	}
}

// book returns a list or watch request that selects only the Lease with the store's state.
func (o *objects) book() *rest.Request { return o.only(o.client, regstore.Book) }

// only returns a list or watch request that selects only the Lease of one register.
func (o *objects) only(client rest.Interface, register string) *rest.Request {
	return client.Get().Param("fieldSelector", "metadata.name="+o.object(register))
}

// warning returns a warning if the client's RBAC role does not allow listing and watching Leases, and "" otherwise.
func (o *objects) warning() string {
	if !o.denied.Load() {
		return ""
	}
	return "kubernetes: the role does not allow listing and watching leases, so changes are seen only every half second; " +
		"add the rule: " + rule
}
