package s3store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/redial"
	"github.com/tenure-go/tenure/store/internal/silence"
)

const (
	requestTime = 5 * time.Second // default timeout of one attempt
	attempts    = 5
)

// client sends signed requests for the objects in one folder (key prefix) of a bucket.
type client struct {
	address
	folder     string // key prefix, including the trailing slash
	encryption string
	kmsKey     string
	keys       *keys
	conns      *redial.Transport
	silence    *silence.Detector
	timeout    silence.Limit
	names      lookup.Resolver

	region atomic.Pointer[string]
	skew   atomic.Int64 // time.Duration by which the server's clock is ahead; only used for signing
	opened atomic.Bool  // open has succeeded at least once
}

// request describes a read or a conditional write of one object. Retrying is safe, because the condition lets at most one attempt take
// effect.
type request struct {
	method, name    string
	path            string // if set, the rest of the URL after the endpoint; overrides name
	condition, etag string // name and value of the conditional header, such as If-Match
	body            []byte
}

type answer struct {
	status int
	header http.Header
	body   []byte
	fault
	// uncertain is set if an earlier attempt of the request may have taken effect.
	uncertain bool
}

// fault is the XML body of an error response. The other fields are left out, because they may echo the session token.
type fault struct{ Code, Message, Region string }

func parseFault(body []byte) (f fault) {
	if xml.Unmarshal(body, &f) != nil {
		return fault{}
	}
	return f
}

func (a answer) is(codes ...string) bool { return slices.Contains(codes, a.Code) }

// absent reports whether the object does not exist. It requires the NoSuchKey code, because a plain 404 may come from a proxy.
func (a answer) absent() bool { return a.status == http.StatusNotFound && a.is("NoSuchKey") }

// forbidden reports whether a policy denied the request. A denial by KMS does not count, because it means that the object exists.
func (a answer) forbidden() bool {
	return a.status == http.StatusForbidden && a.is("AccessDenied") && !strings.Contains(strings.ToLower(a.Message), "kms:")
}

func (a answer) throttled() bool {
	return a.status == http.StatusTooManyRequests || a.is("SlowDown", "KMS.ThrottlingException")
}

func (a answer) badKeys() bool {
	return a.is("ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidTokenId", "InvalidAccessKeyId", "SignatureDoesNotMatch")
}

func (a answer) retryAfter() time.Duration { return redial.RetryAfter(a.status, a.header) }

// do sends a request, and retries it as long as that can help. It leaves a response with Retry-After to the caller, unless a term is about
// to end. It returns an error only if it got no HTTP response.
func (c *client) do(ctx context.Context, q request) (answer, error) {
	pauses := retry.Backoff{Min: 50 * time.Millisecond, Max: time.Second, Jitter: retry.Around}
	uncertain := false
	for attempt := 1; ; attempt++ {
		keys, err := c.keys.get(ctx)
		if err != nil {
			return answer{uncertain: uncertain}, err
		}
		region := *c.region.Load()
		a, err := c.send(ctx, q, keys, region)
		a.uncertain = uncertain
		again, pause := false, pauses.Next()
		switch {
		case err != nil:
			again, uncertain = attempt == 1 && broken(err), true
			err = noAnswer(err)
		case a.status < http.StatusMultipleChoices, a.status == http.StatusNotModified:
		case a.retryAfter() > 0 && !retry.IsUrgent(ctx):
			// Open waits here, because it would otherwise start over, and all requests of its probe would have to succeed in a row.
			pause, uncertain = a.retryAfter(), uncertain || a.status != http.StatusTooManyRequests
			again = !c.opened.Load() && pause <= requestTime
		case a.status >= http.StatusInternalServerError && a.status != http.StatusNotImplemented:
			again, uncertain = true, true // even for SlowDown: a gateway may return it although the write succeeded
		case a.throttled(), a.status == http.StatusConflict, a.is("RequestTimeout"):
			again = true
		case a.is("RequestTimeTooSkewed"):
			again = c.followClock(a)
		case a.badKeys(), a.is("AccessDenied") && c.keys.inProfile: // the AWS profile may have been changed to another user
			again = c.keys.refused(ctx, keys)
		default:
			again = c.followRegion(a, region)
		}
		if !again || attempt == attempts || !retry.Sleep(ctx, pause) {
			return a, err
		}
	}
}

// broken reports whether the connection was closed during a request. That is worth a retry, because servers close connections at any time.
func broken(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && (op.Op == "read" || op.Op == "write") || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// followClock makes later requests use the server's time in their signatures. It reports whether the response had a valid date.
func (c *client) followClock(a answer) bool {
	now, err := http.ParseTime(a.header.Get("Date"))
	if err == nil {
		c.skew.Store(int64(time.Until(now)))
	}
	return err == nil
}

// followRegion switches later requests to the region that an error response names as the bucket's. It reports whether it switched.
// Amazon S3 may answer with 307 instead of 301 during a bucket's first day.
func (c *client) followRegion(a answer, used string) bool {
	region := cmp.Or(a.header.Get("X-Amz-Bucket-Region"), a.Region)
	misdirected := a.status == http.StatusMovedPermanently || a.status == http.StatusTemporaryRedirect || a.status == http.StatusBadRequest
	if !misdirected || region == used || !regionPattern().MatchString(region) {
		return false
	}
	c.region.Store(&region)
	return true
}

// send makes one attempt at a request. It does not follow redirects.
func (c *client) send(ctx context.Context, q request, keys aws.Credentials, region string) (answer, error) {
	ctx, cancel := c.timeout.Bound(ctx, requestTime)
	defer cancel()
	url := c.url(region, c.folder+q.name)
	if q.path != "" {
		url = c.endpoint + q.path
	}
	req, err := http.NewRequestWithContext(ctx, q.method, url, bytes.NewReader(q.body))
	if err != nil {
		return answer{}, err
	}
	if q.condition != "" {
		req.Header.Set(q.condition, q.etag)
	}
	if q.method == http.MethodPut {
		sum := md5.Sum(q.body) // Content-MD5 is required by buckets with Object Lock
		req.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
		req.Header.Set("Content-Type", "application/octet-stream")
		if c.encryption != "" {
			req.Header.Set("X-Amz-Server-Side-Encryption", c.encryption)
		}
		if c.kmsKey != "" {
			req.Header.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", c.kmsKey)
		}
	}
	sum := sha256.Sum256(q.body)
	hash := hex.EncodeToString(sum[:])
	req.Header.Set("X-Amz-Content-Sha256", hash)
	signer := v4.NewSigner() // a reused signer would cache an access key's old secret until the next day
	if err := signer.SignHTTP(ctx, keys, req, hash, "s3", region, time.Now().Add(time.Duration(c.skew.Load()))); err != nil {
		return answer{}, err
	}
	// Proxies change these headers, so set them after signing. Disable compression, because a proxy that compresses also changes the ETag.
	req.Header.Set("Accept-Encoding", "identity")
	req.Header.Set("Cache-Control", "no-cache, no-store")
	req.Header.Set("User-Agent", "tenure")

	defer c.silence.Begin(ctx)()
	res, err := c.conns.RoundTrip(req)
	if err != nil {
		return answer{}, err
	}
	defer func() { _ = res.Body.Close() }() // ReadAll reports any error that matters
	a := answer{status: res.StatusCode, header: res.Header}
	a.body, err = io.ReadAll(io.LimitReader(res.Body, int64(headerSize+limit+1)))
	if err != nil {
		return answer{}, err
	}
	if a.status >= http.StatusMultipleChoices {
		a.fault = parseFault(a.body)
		if keys.SessionToken != "" {
			a.Message = strings.ReplaceAll(a.Message, keys.SessionToken, "xxxxx")
		}
	}
	return a, nil
}
