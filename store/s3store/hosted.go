package s3store

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// A virtual-hosted endpoint such as https://BUCKET.HOST already names the bucket, so the path must not. Release 0.4.0 puts the bucket
// into the path as well, so its stores are in the folder BUCKET/NAME instead of NAME. Members in different folders would each elect a
// leader. So the object BUCKET/NAME/book decides. It is either a book (a store's state), or a marker called the signpost:
//
//	the object is    this release                                   release 0.4.0
//	---------------  ---------------------------------------------  ------------------
//	a book           uses BUCKET/NAME, and warns                    uses BUCKET/NAME
//	the signpost     uses NAME                                      says "upgrade"
//	absent           creates the signpost, unless it only reads     creates a book
//	forbidden        uses NAME                                      fails
//
// Both releases create the object only if it is absent, so members with the same URL and permissions never use different folders.

// signpost is the content of the marker object. Release 0.4.0 sees it as a newer format, and refuses to start.
const signpost = magic + "signpost\nThis object keeps older members from starting a second store here. Do not delete it.\n"

// locate decides whether the endpoint is virtual-hosted, and which folder the store is in. It must be called before any other use of r. It
// sends no request unless the endpoint's host begins with the bucket's name.
func (r *registers) locate(ctx context.Context, readOnly bool) error {
	endpoint, err := url.Parse(r.endpoint)
	if err != nil || !strings.HasPrefix(endpoint.Hostname()+".", strings.ToLower(r.bucket)+".") {
		return err
	}
	hosted, unclear := r.hostIsBucket(ctx)
	if unclear == nil && !hosted {
		return nil
	}
	read := request{method: http.MethodGet, path: "/" + r.bucket + "/" + r.folder + regstore.Book}
	former, err := r.do(ctx, read)
	r.hosted = hosted
	if err == nil && former.absent() && hosted && !readOnly {
		if err := r.putSignpost(ctx, read.path); err != nil {
			return err
		}
		former, err = r.do(ctx, read)
	}
	switch found := former.status == http.StatusOK; {
	case err != nil:
		return err
	case found && bytes.Equal(former.body, []byte(signpost)):
		r.hosted = true
	case found && hosted:
		r.misplaced = fmt.Sprintf("s3: an earlier release created this store in the folder %s/%s, because the endpoint names the bucket; the store stays there, "+
			"so members with another endpoint elect their own leader: upgrade all members, and then switch them to s3://%[1]s/%[1]s/%[2]s",
			r.bucket, strings.TrimSuffix(r.folder, "/"))
		r.folder = r.bucket + "/" + r.folder
	case found:
		r.misplaced = fmt.Sprintf("s3: cannot tell whether the endpoint names the bucket; if so, members with another endpoint elect their own leader: %v", unclear)
	case unclear != nil:
		return unclear
	case !former.absent() && !former.forbidden():
		return r.explain(read, former)
	}
	return nil
}

// hostIsBucket asks the server whether it treats the endpoint's host as naming the bucket. The name alone proves nothing: the server
// minio.example may happen to have a bucket called "minio".
func (r *registers) hostIsBucket(ctx context.Context) (bool, error) {
	query := "?max-keys=1&prefix=" + url.QueryEscape(r.folder)
	inPath := request{method: http.MethodGet, path: "/" + r.bucket + query}
	first, err := r.do(ctx, inPath)
	switch {
	case err != nil, first.document() == "ListBucketResult":
		return false, err
	case first.absent(): // the server treated the bucket in the path as an object key
		return true, nil
	case first.throttled(), first.status >= http.StatusInternalServerError:
		return false, r.explain(inPath, first)
	}
	inHost := request{method: http.MethodGet, path: "/" + query}
	second, err := r.do(ctx, inHost)
	switch {
	case err != nil, second.document() == "ListAllMyBucketsResult":
		return false, err
	case second.document() == "ListBucketResult":
		return true, nil
	case second.forbidden() && first.is("NoSuchBucket"):
		return false, r.explain(inPath, first)
	}
	return false, r.explain(inHost, second)
}

// document returns the name of the root element of a successful answer, or "".
func (a answer) document() string {
	var root struct{ XMLName xml.Name }
	if a.status != http.StatusOK || xml.Unmarshal(a.body, &root) != nil {
		return ""
	}
	return root.XMLName.Local
}

// putSignpost tries to create the signpost, a marker object that keeps release 0.4.0 from creating a second store at path. It returns
// nil if the object now exists, or if the write is forbidden and would therefore be forbidden to that release too.
func (r *registers) putSignpost(ctx context.Context, path string) error {
	if err := r.probeOnce(ctx); err != nil { // write nothing to a server that Tenure refuses
		return err
	}
	q := r.writing(http.MethodPut, "", "")
	q.path, q.body = path, []byte(signpost)
	a, err := r.do(ctx, q)
	if err != nil || a.status == http.StatusOK || a.status == http.StatusPreconditionFailed || a.forbidden() {
		return err
	}
	return r.explain(q, a)
}

// errSignpost returns the error for finding the signpost in place of the store's state.
func errSignpost(key string) error {
	return fmt.Errorf("%w: s3: the object %s says that the store is in the folder without the bucket's name: "+
		"if NAME in s3://BUCKET/NAME begins with the bucket's name, remove that part; then restart", store.ErrUnsupported, key)
}
