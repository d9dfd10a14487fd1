package s3store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// cleanTime limits the removal of the object of a probe that has failed.
const cleanTime = time.Second

// probeOnce returns nil if the server keeps the conditions of writes. After that it sends no request.
func (r *registers) probeOnce(ctx context.Context) error {
	if r.probed.Load() != nil {
		return nil
	}
	name := "probe-" + strings.ToLower(rand.Text())
	written, err := r.probe(ctx, name)
	if err != nil {
		if ctx.Err() == nil {
			ctx, cancel := context.WithTimeout(ctx, cleanTime)
			defer cancel()
			_, _ = r.do(ctx, request{method: http.MethodDelete, name: name}) // a leftover is harmless
		}
		return err
	}
	r.probed.Store(new(r.warning(written)))
	return nil
}

// probe takes an object through its life. It returns the headers of the answer to a write.
func (r *registers) probe(ctx context.Context, name string) (http.Header, error) {
	refuses := func(old regstore.Version, what string) error {
		_, _, err := r.put(ctx, name, old, nil)
		switch {
		case err == nil:
			return unfit("ignores " + what)
		case errors.Is(err, regstore.ErrRefused):
			return nil
		}
		return err
	}
	if err := refuses(`"00000000000000000000000000000000"`, "If-Match on an object that does not exist"); err != nil {
		return nil, err
	}
	first, _, err := r.put(ctx, name, "", nil)
	if errors.Is(err, regstore.ErrRefused) {
		return nil, unfit("refuses If-None-Match on an object that does not exist")
	} else if err != nil {
		return nil, err
	}
	if err := refuses("", "If-None-Match on an object that exists"); err != nil {
		return nil, err
	}
	if err := r.shows(ctx, name, first); err != nil { // also fills a cache, if there is one
		return nil, err
	}
	second, written, err := r.put(ctx, name, first, nil)
	if errors.Is(err, regstore.ErrRefused) {
		r.unquoted.Store(true)
		second, written, err = r.put(ctx, name, first, nil)
	}
	if errors.Is(err, regstore.ErrRefused) {
		return nil, unfit("refuses If-Match with the present ETag")
	} else if err != nil {
		return nil, err
	}
	if err := refuses(first, "If-Match with an old ETag"); err != nil {
		return nil, err
	}
	if err := r.shows(ctx, name, second); err != nil {
		return nil, err
	}
	if err := r.remove(ctx, name, second); errors.Is(err, regstore.ErrRefused) {
		return nil, unfit("refuses to delete an object with the present ETag")
	} else if err != nil {
		return nil, err
	}
	return written, nil
}

// shows fails unless a read returns the last write.
func (r *registers) shows(ctx context.Context, name string, want regstore.Version) error {
	_, got, err := r.Load(ctx, name)
	if err == nil && got != want {
		return unfit("or a cache before it does not return the last write")
	}
	return err
}

func unfit(what string) error {
	return fmt.Errorf("%w: s3: the server %s; %s", store.ErrUnsupported, what, unfitHelp)
}

// warning reads the settings of the bucket from the answer to a write, so it needs no further right.
func (r *registers) warning(written http.Header) string {
	var all []string
	if id := written.Get("X-Amz-Version-Id"); id != "" && id != "null" {
		all = append(all, fmt.Sprintf("the bucket %s is versioned, so it keeps an object for each heartbeat: use a bucket without versioning, "+
			"or let a lifecycle rule expire noncurrent versions and delete markers in %s", r.bucket, r.folder))
	}
	if written.Get("X-Amz-Expiration") != "" {
		all = append(all, fmt.Sprintf("a lifecycle rule of the bucket %s deletes current objects, so it can delete the store: exempt %s", r.bucket, r.folder))
	}
	if r.encryption == withKMS && r.kmsKey == "" {
		all = append(all, defaultKeyHelp)
	}
	return strings.Join(all, "; ")
}
