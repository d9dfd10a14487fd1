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
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/regstore"
)

// cleanTime is the timeout for deleting the test object after a failed probe.
const cleanTime = time.Second

// probeOnce verifies that the server honors conditional writes. Once that has succeeded, later calls return nil without sending a request.
func (r *registers) probeOnce(ctx context.Context) error {
	if r.probed.Load() {
		return nil
	}
	name := "probe-" + strings.ToLower(rand.Text())
	written, err := r.probe(ctx, name)
	if err != nil {
		if ctx.Err() == nil {
			ctx, cancel := context.WithTimeout(ctx, cleanTime)
			defer cancel()
			_, _ = r.do(ctx, request{method: http.MethodDelete, name: name}) // a leftover test object is harmless
		}
		return err
	}
	r.judge(written)
	r.probed.Store(true)
	return nil
}

// probe creates, reads, updates and deletes a test object, and checks that the server enforces each write's condition. It returns the
// response headers of a successful write.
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
	if err := r.checkRead(ctx, name, first); err != nil { // also primes any cache, so that a stale read shows up below
		return nil, err
	}
	second, written, err := r.put(ctx, name, first, nil)
	if errors.Is(err, regstore.ErrRefused) {
		r.unquoted.Store(true)
		second, written, err = r.put(ctx, name, first, nil)
	}
	if errors.Is(err, regstore.ErrRefused) {
		return nil, unfit("refuses If-Match with the current ETag")
	} else if err != nil {
		return nil, err
	}
	if err := refuses(first, "If-Match with an old ETag"); err != nil {
		return nil, err
	}
	if err := r.checkRead(ctx, name, second); err != nil {
		return nil, err
	}
	if err := r.remove(ctx, name, second); errors.Is(err, regstore.ErrRefused) {
		return nil, unfit("refuses to delete an object with the current ETag")
	} else if err != nil {
		return nil, err
	}
	return written, nil
}

// checkRead reads an object, and returns an error unless it has the expected version, want.
func (r *registers) checkRead(ctx context.Context, name string, want regstore.Version) error {
	_, got, err := r.Load(ctx, name)
	if err == nil && got != want {
		return unfit("or a cache in front of it does not return the last write")
	}
	return err
}

func unfit(what string) error {
	return fmt.Errorf("%w: s3: the server %s; %s", store.ErrUnsupported, what, unfitHelp)
}

// judge sets the verdict on the bucket's settings. It infers them from the response headers of a write, so it needs no extra permission or
// request, and every heartbeat keeps it current.
func (r *registers) judge(written http.Header) {
	var v recheck.Verdict
	if written.Get("X-Amz-Expiration") != "" {
		v.Risk = fmt.Sprintf("s3: a lifecycle rule of the bucket %s expires current objects, so it can delete the store with its leaders: exempt %s", r.bucket, r.folder)
	}
	if id := written.Get("X-Amz-Version-Id"); id != "" && id != "null" {
		v.Warning = fmt.Sprintf("s3: the bucket %s is versioned, so it keeps an object for each heartbeat: use a bucket without versioning, "+
			"or add a lifecycle rule to expire noncurrent versions and delete markers in %s", r.bucket, r.folder)
	}
	if r.encryption == withKMS && r.kmsKey == "" {
		v.Warning = recheck.Join(v.Warning, "s3: "+defaultKeyHelp)
	}
	r.settings.Start(v, nil)
}
