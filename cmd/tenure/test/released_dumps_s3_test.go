//go:build unix

package test

import (
	"crypto/sha256"
	"encoding/xml"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// s3Object is an object of the bucket. Its content is the header and then the value.
type s3Object struct {
	Key    string `json:"key"`
	Header string `json:"header"`
	rawValue
}

// s3HeaderSize covers the line with the format, and a nonce.
const s3HeaderSize = len("tenure-s3 1\n") + 24

// askBucket sends a signed request. It passes the server's keys to the signer, so nothing searches for credentials.
func askBucket(t *testing.T, s *storeenv.Store, method, path, body string) []byte {
	url := s.Server.(*s3test.Server).Endpoint() + "/" + s3test.Bucket + path
	signed, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	testenv.Check(t, err)
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(body)))
	signed.Header.Set("X-Amz-Content-Sha256", hash)
	keys := aws.Credentials{AccessKeyID: s3test.AccessKey, SecretAccessKey: s3test.SecretKey}
	testenv.Check(t, v4.NewSigner().SignHTTP(t.Context(), keys, signed, hash, "s3", "us-east-1", time.Now()))
	answer, err := testenv.Request{Method: method, URL: url, Header: signed.Header, Body: body}.Do(t.Context())
	testenv.Check(t, err)
	return []byte(answer.Body)
}

func dumpS3(t *testing.T, s *storeenv.Store) []byte {
	var list struct {
		Keys []string `xml:"Contents>Key"`
	}
	testenv.Check(t, xml.Unmarshal(askBucket(t, s, http.MethodGet, "?list-type=2", ""), &list))
	var objects []s3Object
	for _, key := range list.Keys {
		content := askBucket(t, s, http.MethodGet, "/"+key, "")
		objects = append(objects, s3Object{key, string(content[:s3HeaderSize]), rawValueOf(content[s3HeaderSize:])})
	}
	return indentedJSON(t, objects)
}

func restoreS3(t *testing.T, dump []byte) string {
	s := storeenv.Own(t, storeenv.S3)
	for _, object := range parseJSON[[]s3Object](t, dump) {
		askBucket(t, s, http.MethodPut, "/"+object.Key, object.Header+string(justRenewed(object.bytes())))
	}
	return s.URL
}
