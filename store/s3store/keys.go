package s3store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/smithy-go/logging"

	"github.com/tenure-go/tenure/store"
)

const (
	defaultRegion = "us-east-1"

	fetchTime  = 15 * time.Second       // limits the wait for the first credentials
	renewTime  = 250 * time.Millisecond // limits the wait for newer ones; the SDK goes on in the background
	renewEarly = 5 * time.Minute        // before they expire
	askPause   = 2 * time.Second        // between two questions to a provider, and between two searches
)

const giveKeys = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give this task, pod or host a role"

// keys are the credentials of a client. An outage of their provider does not matter while the server accepts the former ones.
type keys struct {
	search    func(context.Context) (aws.Config, error) // nil if the program has given the provider
	inProfile bool                                      // the search has found a profile that gives credentials

	mu              sync.Mutex
	provider        aws.CredentialsProvider
	last            aws.Credentials
	asked, searched time.Time
	searching       bool
}

// findKeys returns the configuration, and its credentials.
func findKeys(ctx context.Context, opts Options) (aws.Config, *keys, error) {
	if conf := opts.Config; conf != nil {
		if conf.Credentials == nil {
			return *conf, nil, errors.New("the Config of the options has no Credentials: make it with config.LoadDefaultConfig, or leave it nil")
		}
		return *conf, &keys{provider: conf.Credentials}, nil
	}
	k := &keys{search: func(ctx context.Context) (aws.Config, error) {
		// The SDK fetches credentials without the caller's deadline, and nobody could close its connections.
		client := awshttp.NewBuildableClient().WithTimeout(requestTime).WithTransportOptions(func(t *http.Transport) { t.DisableKeepAlives = true })
		return config.LoadDefaultConfig(ctx, config.WithRegion(opts.Region), config.WithDefaultRegion(defaultRegion),
			config.WithHTTPClient(client), config.WithLogger(logging.Nop{}),
			config.WithCredentialsCacheOptions(func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = renewEarly }))
	}}
	conf, err := k.search(ctx)
	if err != nil {
		return conf, nil, fmt.Errorf("the configuration of AWS: %w", err)
	}
	profile := sourceOf[config.SharedConfig](conf)
	k.provider, k.inProfile = conf.Credentials, profile.Credentials.HasKeys() || profile.CredentialProcess != "" || profile.RoleARN != ""
	return conf, k, nil
}

// sourceOf returns the variables or the profile from which a configuration was made, or the zero value.
func sourceOf[S config.EnvConfig | config.SharedConfig](conf aws.Config) (none S) {
	for _, source := range conf.ConfigSources {
		if s, ok := source.(S); ok {
			return s
		}
	}
	return none
}

// get returns credentials for one request.
func (k *keys) get(ctx context.Context) (aws.Credentials, error) {
	k.mu.Lock()
	provider, last, recent := k.provider, k.last, time.Since(k.asked) < askPause
	if !recent {
		k.asked = time.Now()
	}
	k.mu.Unlock()
	limit := fetchTime
	if last.HasKeys() {
		if recent {
			return last, nil
		}
		limit = renewTime
	}
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	now, err := provider.Retrieve(bounded)
	switch {
	case err == nil:
		k.mu.Lock()
		defer k.mu.Unlock()
		k.last = now
		return now, nil
	case last.HasKeys():
		return last, nil
	}
	k.refused(ctx, last) // a person may mend the files
	return now, noKeys(provider, err, bounded.Err() != nil)
}

// refused drops credentials that the server has refused, and reads the files again. It reports whether get may now return others.
func (k *keys) refused(ctx context.Context, used aws.Credentials) bool {
	k.mu.Lock()
	provider, replaced, recent := k.provider, k.last != used || k.searching, time.Since(k.searched) < askPause
	if !replaced && !recent {
		k.searched, k.searching = time.Now(), true
	}
	k.mu.Unlock()
	if replaced || recent {
		return replaced
	}
	if cache, ok := provider.(*aws.CredentialsCache); ok {
		cache.Invalidate()
	}
	if k.search != nil {
		if conf, err := k.search(ctx); err == nil { // or a file is half written
			provider = conf.Credentials
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.provider, k.last, k.searching = provider, aws.Credentials{}, false
	return true
}

// noKeys explains the failure of a provider.
func noKeys(provider aws.CredentialsProvider, err error, late bool) error {
	f := &requestError{kind: store.ErrDenied, cause: fmt.Errorf("no credentials: %w", err), help: giveKeys}
	if _, ok := errors.AsType[*processcreds.ProviderError](err); ok { // its text quotes the output, with the secrets
		f.cause, f.help = errors.New("no credentials: the profile's credential_process has failed, or its output is invalid"), "run it by hand"
	} else if late || retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err).Bool() {
		f.kind = store.ErrUnavailable
	}
	if aws.IsCredentialsProvider(provider, (*ec2rolecreds.Provider)(nil)) { // the last place of the search
		f.atStart = store.ErrDenied
	}
	return f
}
