package s3store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func withoutKeys(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
}

// fileIn writes a file, and puts its path into a variable.
func fileIn(t *testing.T, variable, content string) {
	path := filepath.Join(t.TempDir(), "file")
	testenv.Check(t, os.WriteFile(path, []byte(content), 0o600))
	t.Setenv(variable, path)
}

// wantingToken returns the options of a store whose server accepts only the session token that has the present number.
func wantingToken(t *testing.T, number *atomic.Int64) Options {
	return at(front(t, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Header.Get("X-Amz-Security-Token") != fmt.Sprint("token", number.Load()) {
			refuse(w, http.StatusBadRequest, "ExpiredToken")
		} else {
			pass.ServeHTTP(w, sign(t, r))
		}
	}))
}

func TestExpiredCredentialsAreRenewed(t *testing.T) {
	var number atomic.Int64
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		expires := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
		switch {
		case r.Header.Get("Authorization") == "task":
			_, _ = fmt.Fprintf(w, `{"AccessKeyId": "a", "SecretAccessKey": "b", "Token": "token%d", "Expiration": %q}`, number.Load(), expires)
		case r.FormValue("WebIdentityToken") == "pod":
			_, _ = fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>a</AccessKeyId>
				<SecretAccessKey>b</SecretAccessKey><SessionToken>token%d</SessionToken><Expiration>%s</Expiration>
				</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, number.Load(), expires)
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer mock.Close()
	for name, give := range map[string]func(t *testing.T){
		"the role of a task": func(t *testing.T) {
			t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", mock.URL)
			fileIn(t, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "task")
		},
		"the role of a pod": func(t *testing.T) {
			t.Setenv("AWS_ENDPOINT_URL_STS", mock.URL)
			t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/member")
			fileIn(t, "AWS_WEB_IDENTITY_TOKEN_FILE", "pod")
		},
		"a file": func(t *testing.T) {
			text := fmt.Sprintf("[default]\naws_access_key_id = a\naws_secret_access_key = b\naws_session_token = token%d\n", number.Load())
			fileIn(t, "AWS_SHARED_CREDENTIALS_FILE", text)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withoutKeys(t)
			give(t)
			st := opened(t, wantingToken(t, &number))
			number.Add(1)
			give(t)
			_, err := st.List(t.Context(), store.Prefix(""))
			testenv.Check(t, err)
		})
	}
}

func TestATokenThatCannotBeRenewedNamesTheRemedy(t *testing.T) {
	t.Setenv("AWS_SESSION_TOKEN", "old")
	openFails(t, wantingToken(t, new(atomic.Int64)), store.ErrDenied, "ExpiredToken", "renew the credentials")
}

func TestMissingCredentialsNameTheRemedy(t *testing.T) {
	opts := at(server(t).Endpoint())
	withoutKeys(t)
	openFails(t, opts, store.ErrDenied, "no credentials", "AWS_ACCESS_KEY_ID")
	t.Setenv("AWS_PROFILE", "absent")
	openFails(t, opts, store.ErrInvalid, "absent")
}

func TestTheOutputOfACredentialProcessStaysSecret(t *testing.T) {
	opts := at(server(t).Endpoint())
	withoutKeys(t)
	fileIn(t, "AWS_CONFIG_FILE", "[default]\ncredential_process = echo hunter2\n")
	_, err := Open(t.Context(), "app", opts)
	if fails(t, err, store.ErrDenied, "credential_process"); strings.Contains(err.Error(), "hunter2") {
		t.Error(err)
	}
}

func TestAnOutageOfTheProviderDoesNotMatterWhileTheKeysWork(t *testing.T) {
	t.Parallel()
	var calls atomic.Int64
	k := &keys{provider: aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		if calls.Add(1) == 1 {
			return aws.Credentials{AccessKeyID: "a", SecretAccessKey: "b"}, nil
		}
		<-ctx.Done()
		return aws.Credentials{}, errors.New("away")
	})}
	for range 2 {
		if got, err := k.get(t.Context()); err != nil || got.AccessKeyID != "a" {
			t.Fatalf("got %q, %v", got.AccessKeyID, err)
		}
		k.asked = time.Time{}
	}
	if calls.Load() != 2 {
		t.Errorf("the provider was asked %d times", calls.Load())
	}
}
