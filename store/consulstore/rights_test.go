package consulstore

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/store"
)

// admin is the token of the administrator.
const admin = "6d9aa5e1-07b5-4d5c-8e0a-1d6a4ce7b6a4"

// restricted starts a server that refuses what no token allows.
func restricted(t *testing.T) (addr string, client *api.Client) {
	t.Helper()
	addr = consultest.New(t, 1, "-hcl", `acl { enabled = true, default_policy = "deny", tokens { master = "`+admin+`" } }`)[0].Addr()
	client, err := api.NewClient(&api.Config{Address: addr, Token: admin})
	if err != nil {
		t.Fatal(err)
	}
	return addr, client
}

// allow makes a policy of one rule, and returns a token that has it.
func allow(t *testing.T, client *api.Client, name, rule string) string {
	t.Helper()
	how := (&api.WriteOptions{}).WithContext(t.Context())
	policy, _, err := client.ACL().PolicyCreate(&api.ACLPolicy{Name: name, Rules: rule}, how)
	if err != nil {
		t.Fatal(err)
	}
	token, _, err := client.ACL().TokenCreate(&api.ACLToken{Policies: []*api.ACLTokenPolicyLink{{ID: policy.ID}}}, how)
	if err != nil {
		t.Fatal(err)
	}
	return token.SecretID
}

func write(t *testing.T, s store.Store) error {
	t.Helper()
	_, err := s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
	return err
}

// The rule that errors and the documentation give is enough, and a member takes a new token from its file.
func TestTheRuleIsEnough(t *testing.T) {
	t.Parallel()
	addr, client := restricted(t)
	reader := allow(t, client, "reader", `key_prefix "jobs/" { policy = "read" }`)
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("\ufeff"+reader+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := opened(t, addr, Options{Name: "jobs", Config: api.Config{TokenFile: file}})
	err := write(t, s)
	_, rule, found := strings.Cut(fmt.Sprint(err), "needs the rule: ")
	if !errors.Is(err, store.ErrDenied) || !found || strings.Contains(err.Error(), reader) {
		t.Fatalf("a write without the right: %v", err)
	}
	if err := os.WriteFile(file, []byte(allow(t, client, "writer", rule)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := write(t, s); err != nil {
		t.Errorf("with the rule %s: %v", rule, err)
	}
}

// An error of Open says what is wrong and what helps, and never has the token.
func TestOpenIsRefused(t *testing.T) {
	t.Parallel()
	addr, _ := restricted(t)
	ports, err := testenv.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = silent.Close() }() // it accepted nothing
	const unknown = "11111111-2222-3333-4444-555555555555"
	for says, c := range map[string]struct {
		address string
		opts    Options
		is      error
	}{
		`key_prefix "tenure/" { policy = "write" }`:   {addr, Options{}, store.ErrDenied},
		"the servers do not recognize the token: set": {addr, Options{Config: api.Config{Token: unknown}}, store.ErrDenied},
		`invalid name of a store "a b"`:               {addr, Options{Name: "a b"}, store.ErrInvalid},
		`invalid name of a store "a//`:                {addr, Options{Name: "a//b"}, store.ErrInvalid},
		`invalid name of a store "../`:                {addr, Options{Name: "../a"}, store.ErrInvalid},
		"at most 500 characters":                      {addr, Options{Name: strings.Repeat("a", 501)}, store.ErrInvalid},
		"connection refused":                          {fmt.Sprintf("127.0.0.1:%d", ports[0]), Options{}, store.ErrUnavailable},
		"no answer in time":                           {silent.Addr().String(), Options{}, store.ErrUnavailable},
		"a Consul Enterprise feature":                 {addr, Options{Config: api.Config{Namespace: "a"}}, store.ErrInvalid},
		"the address includes a user name":            {"http://u:" + unknown + "@" + addr, Options{}, store.ErrInvalid},
		"Unknown protocol scheme":                     {"ftp://" + addr, Options{}, store.ErrInvalid},
		"no such file":                                {addr, Options{Config: api.Config{TokenFile: "absent"}}, store.ErrInvalid},
	} {
		s, err := Open(t.Context(), c.address, c.opts)
		if err == nil {
			t.Errorf("%s: opened", says)
			_ = s.Close() // it should not be open
			continue
		}
		if !errors.Is(err, c.is) || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), unknown) {
			t.Errorf("got %v, want %v that says %q", err, c.is, says)
		}
	}
}

// What can cost a leadership is reported, and nothing else.
func TestWarnings(t *testing.T) {
	t.Parallel()
	if warning := store.Warning(opened(t, address(t), Options{})); warning != "" {
		t.Errorf("a server that is all right: %s", warning)
	}
	for says, c := range map[string]struct {
		size    int
		options []string
	}{
		"runs with -dev":             {1, []string{"-dev", "-hcl", "bootstrap_expect = 0"}},
		"raft_multiplier is above 1": {3, []string{"-hcl", "performance { raft_multiplier = 2 }"}},
	} {
		addr := consultest.New(t, c.size, c.options...)[0].Addr()
		if warning := store.Warning(opened(t, addr, Options{})); !strings.Contains(warning, says) {
			t.Errorf("warning %q, want one that says %q", warning, says)
		}
	}
}
