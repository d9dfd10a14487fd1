package etcdstore

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// lab is a cluster that several tests share. None of them may harm it.
type lab struct {
	opts    etcdtest.Options
	cluster func(testing.TB) *etcdtest.Cluster
}

func newLab(opts etcdtest.Options) *lab { return &lab{opts, testenv.Shared(opts.Start)} }

const (
	password = "correct horse battery staple"
	tokenTTL = 2 * time.Second
)

var (
	plain = newLab(etcdtest.Options{})
	// The conformance suite compacts its stores, so it has its own clusters.
	conforming = map[string]*lab{
		"one node":            newLab(etcdtest.Options{}),
		"three nodes":         newLab(etcdtest.Options{Members: 3}),
		"TLS":                 newLab(etcdtest.Options{TLS: true}),
		"client certificates": newLab(etcdtest.Options{ClientCerts: true}),
		"password":            authorised,
	}
	authorised = newLab(etcdtest.Options{Password: password, TokenTTL: tokenTTL})
)

func TestMain(m *testing.M) {
	if endpoint := os.Getenv(openEnv); endpoint != "" {
		_, err := Open(context.Background(), Config{Endpoints: []string{endpoint}, DialTimeout: time.Second})
		fmt.Println(err)
		return
	}
	os.Exit(testenv.WithoutLeaks(func() int { return testenv.Main(m, 4) }))
}
