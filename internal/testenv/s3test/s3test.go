// Package s3test runs real S3 servers for tests. They listen on loopback.
package s3test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Each server has this bucket, and accepts these keys.
const (
	Bucket    = "app"
	AccessKey = "GK0123456789abcdef01234567" // in the form that Garage demands
	SecretKey = "5ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2"
)

// Env returns the variables that give a client the keys, and keep it from searching for others.
func Env() []string {
	return []string{
		"AWS_ACCESS_KEY_ID=" + AccessKey, "AWS_SECRET_ACCESS_KEY=" + SecretKey, "AWS_REGION=us-east-1",
		"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
	}
}

// SetEnv replaces all variables of AWS in this process with Env. Only the first call has an effect. Each start of a server calls
// it, because URLs have no keys.
var SetEnv = sync.OnceValue(func() (err error) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			err = errors.Join(err, os.Unsetenv(name))
		}
	}
	for _, v := range Env() {
		name, value, _ := strings.Cut(v, "=")
		err = errors.Join(err, os.Setenv(name, value))
	}
	return err
})

// Server is one versitygw, which keeps objects as files.
type Server struct {
	*testenv.Server
	// Secret is the secret key that the server demands from the next Run on.
	Secret string

	port    int
	command []string
}

// Binary returns the path of the server that "make versitygw" has built.
func Binary() (string, error) {
	return testenv.Built{Target: "versitygw", Program: "versitygw"}.Path()
}

// New starts a server for one test. options are the global ones of versitygw, such as "--region", "eu-west-1".
func New(tb testing.TB, options ...string) *Server {
	tb.Helper()
	return testenv.Own(tb, func(ctx context.Context) (*Server, error) { return start(ctx, options) })
}

// Start starts a server, and returns when it answers.
func Start(ctx context.Context) (*Server, error) { return start(ctx, nil) }

func start(ctx context.Context, options []string) (*Server, error) {
	binary, err := Binary()
	if err != nil {
		return nil, err
	}
	ports, err := testenv.FreePorts(1)
	if err := errors.Join(err, SetEnv()); err != nil {
		return nil, err
	}
	s := &Server{Secret: SecretKey, port: ports[0]}
	s.Server, err = testenv.NewServer("versitygw")
	if err != nil {
		return nil, err
	}
	s.command = append([]string{binary, "--port", s.Addr(), "--quiet", "--keep-alive", "--iam-dir", s.Dir, "--access", AccessKey}, options...)
	if err := s.Run(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Run starts the process again after Kill or Erase, and waits until it answers.
func (s *Server) Run(ctx context.Context) error {
	versions := s.File("versions")
	if err := errors.Join(os.MkdirAll(filepath.Join(s.Data(), Bucket), 0o700), os.MkdirAll(versions, 0o700)); err != nil {
		return err
	}
	line := slices.Concat(s.command, []string{"--secret", s.Secret, "posix", "--versioning-dir", versions, s.Data()})
	if err := s.Launch(testenv.Command(line...)); err != nil {
		return err
	}
	return s.Await(ctx, refusesStrangers(s.Endpoint()))
}

// refusesStrangers returns a check that passes when a server answers.
func refusesStrangers(endpoint string) func(context.Context) error {
	return func(ctx context.Context) error {
		answer, err := testenv.Request{URL: endpoint + "/"}.Do(ctx)
		if answer.Status == http.StatusForbidden {
			return nil
		}
		return err
	}
}

// Addr returns the address of the server.
func (s *Server) Addr() string { return testenv.Address(s.port) }

// Endpoint returns the URL of the server.
func (s *Server) Endpoint() string { return "http://" + s.Addr() }

// URL returns the URL of a store for clients that reach a server at addr.
func URL(addr, name string) string { return "s3://" + Bucket + "/" + name + "?endpoint=http://" + addr }
