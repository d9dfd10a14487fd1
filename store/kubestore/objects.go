package kubestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"

	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/internal/silence"
	"github.com/tenure-go/tenure/store/regstore"
)

// valueKey is the annotation that holds a register's value, as "NONCE BASE64". The nonce makes every write differ from the previous one,
// because the API server assigns no new version to an update that changes nothing.
const valueKey = ownPrefix + "value"

// storeLabel is the label that holds the store's name.
const storeLabel = ownPrefix + "store"

// limit is the maximum size of a value, in bytes. An object's annotations may total 256 KiB, and base64 adds a third.
const limit = 190_000

// objects implements regstore.Registers by storing each register (a named value with compare-and-swap) in its own Lease object.
type objects struct {
	client    rest.Interface
	silence   *silence.Detector
	conns     *redial.Transport
	namespace string
	store     string
	metadata  Metadata
	readOnly  bool

	// The watches of other members' Leases have their own connection. They carry an event at each renewal, and TCP delivers in order. On
	// a shared connection, a lost or late event would hold up the heartbeat's replies for a round trip or more.
	streamClient rest.Interface
	streamConns  *redial.Transport

	seen    *regstore.BookMirror
	holders holders
	known   known
	delays  retry.Delays
	reads   retry.Budget
	denied  atomic.Bool // the RBAC role does not allow list or watch
	allowed atomic.Bool // checkRights has succeeded

	lateCheck lateCheck
}

var _ interface {
	regstore.Registers
	regstore.Notifier
	regstore.Refresher
} = (*objects)(nil)

var plain = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)

// object returns the name of the Lease that holds a register (the store's state, or a member's heartbeat).
func (o *objects) object(register string) string {
	switch {
	case register == regstore.Book:
		return o.store
	case plain.MatchString(register):
		return o.store + "-" + register
	}
	return o.store + "." + hex.EncodeToString([]byte(register))
}

// Load implements regstore.Registers. The read is linearizable, because the API server answers a GET without a resourceVersion from etcd.
func (o *objects) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	l, err := o.lease(ctx, o.object(name))
	if err != nil || l == nil {
		return nil, "", err
	}
	value, err := valueOf(l)
	return value, versionOf(l), err
}

// lease reads a Lease by name. It returns nil and no error if the Lease does not exist.
func (o *objects) lease(ctx context.Context, name string) (*coordination.Lease, error) {
	l := &coordination.Lease{}
	err := o.read(ctx, name, l, func() *rest.Request { return o.client.Get().Name(name) })
	if objectMissing(err) {
		o.known.forget(name)
		return nil, nil
	}
	if err != nil {
		return nil, o.fail(err)
	}
	o.known.note(l, false)
	return l, nil
}

// versionOf returns a Lease's version, as "RESOURCEVERSION UID NONCE". The UID is needed because an update with only a resourceVersion
// would recreate a deleted Lease, whereas an update with a UID is rejected. The nonce, which is random for each write, is needed because
// the other two can repeat after etcd is restored from a backup.
func versionOf(l *coordination.Lease) regstore.Version {
	random, _, _ := strings.Cut(l.Annotations[valueKey], " ")
	return regstore.Version(l.ResourceVersion + " " + string(l.UID) + " " + random)
}

// parts extracts the resourceVersion and the UID from a result of versionOf.
func parts(v regstore.Version) (resource string, id types.UID) {
	resource, text, _ := strings.Cut(string(v), " ")
	text, _, _ = strings.Cut(text, " ")
	return resource, types.UID(cmp.Or(text, "none"))
}

func valueOf(l *coordination.Lease) ([]byte, error) {
	_, text, found := strings.Cut(l.Annotations[valueKey], " ")
	value, err := base64.StdEncoding.DecodeString(text)
	if !found || err != nil {
		return nil, fmt.Errorf("%w: kubernetes: the Lease %s/%s does not belong to this store: choose another name for the store, or delete the Lease",
			store.ErrInvalid, l.Namespace, l.Name)
	}
	return value, nil
}

// Swap implements regstore.Registers.
func (o *objects) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if len(value) > limit {
		return "", fmt.Errorf("%w: kubernetes: the value is %d bytes; the limit is %d bytes", store.ErrTooLarge, len(value), limit)
	}
	object := o.object(name)
	if value == nil {
		version, id := parts(old)
		only := &meta.DeleteOptions{Preconditions: &meta.Preconditions{ResourceVersion: &version, UID: &id}}
		o.known.forget(object)
		o.holders.forget(name)
		return "", o.refusal(o.do(ctx, object, nil, func() *rest.Request { return o.client.Delete().Name(object).Body(only) }))
	}
	before, err := o.metadataAt(ctx, object, old)
	if err != nil {
		return "", err
	}
	l := &coordination.Lease{ObjectMeta: before}
	l.Labels = merged(map[string]string{managedBy: "tenure"}, before.Labels, o.metadata.Labels, map[string]string{storeLabel: label(o.store)})
	l.Annotations = merged(before.Annotations, o.metadata.Annotations)
	l.Annotations[valueKey] = rand.Text()[:8] + " " + base64.StdEncoding.EncodeToString(value)
	l.Spec.HolderIdentity = o.holders.of(name, old == "", value)
	if old != "" {
		// A single empty entry turns off the API server's tracking of field ownership (managedFields). That tracking slows down every
		// update and enlarges every watch event.
		l.ManagedFields = []meta.ManagedFieldsEntry{{}}
	}
	written, err := o.write(ctx, l)
	if err != nil {
		return "", err
	}
	if made, ok := ctx.Value(createdKey{}).(*created); ok && old == "" && name != regstore.Book {
		*made = created{name, versionOf(written)}
	}
	return versionOf(written), nil
}

// metadataAt returns a Lease's metadata at version. On a cache miss it reads the Lease, and returns regstore.ErrRefused if the version
// differs.
func (o *objects) metadataAt(ctx context.Context, object string, version regstore.Version) (meta.ObjectMeta, error) {
	if version == "" {
		return meta.ObjectMeta{Namespace: o.namespace, Name: object}, nil
	}
	if m, ok := o.known.at(object, version); ok {
		return m, nil
	}
	l, err := o.lease(ctx, object)
	if err != nil {
		return meta.ObjectMeta{}, err
	}
	if l == nil || versionOf(l) != version {
		return meta.ObjectMeta{}, regstore.ErrRefused
	}
	return l.ObjectMeta, nil
}

// write creates l if it has no resourceVersion, and updates it otherwise. It returns regstore.ErrRefused on a version conflict.
func (o *objects) write(ctx context.Context, l *coordination.Lease) (*coordination.Lease, error) {
	written := &coordination.Lease{}
	subject := l.Name
	switch {
	case l.ResourceVersion == "":
		subject = creating
	case l.Name == o.store:
		subject = committing
	}
	err := o.do(ctx, subject, written, func() *rest.Request {
		if l.ResourceVersion == "" {
			return o.client.Post().Body(l)
		}
		return o.client.Put().Name(l.Name).Body(l)
	})
	if err != nil {
		return nil, o.refusal(err)
	}
	o.known.note(written, false)
	return written, nil
}

// label truncates name to a valid label value.
func label(name string) string { return strings.TrimRight(name[:min(len(name), 63)], "-.") }

// Server tells regstore that a reader must not create the store.
func (o *objects) Server() revisions.Server { return revisions.Server{Reader: o.readOnly} }

// Limit implements regstore.Registers.
func (o *objects) Limit() int { return limit }

// Close implements regstore.Registers.
func (o *objects) Close() error {
	o.lateCheck.stop()
	o.seen.Stop()
	o.conns.CloseIdleConnections()
	o.streamConns.CloseIdleConnections()
	return nil
}
