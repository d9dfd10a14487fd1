//go:build unix

package kubestore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
)

// admin sends a request as the administrator.
func admin(t *testing.T, method, path, body string) string {
	t.Helper()
	answer, err := apiServer(t).Do(t.Context(), method, path, body)
	testenv.Check(t, err)
	return answer
}

func leasesOf(space string) string {
	return "/apis/coordination.k8s.io/v1/namespaces/" + space + "/leases"
}

func TestMetadataOfOthersAndOfTheUserStays(t *testing.T) {
	t.Parallel()
	space := namespace(t, allVerbs)
	s := open(t, kubetest.Member, Options{Namespace: space, Metadata: &Metadata{
		Labels: map[string]string{"team": "a"}, Annotations: map[string]string{"note": "b c"},
	}})
	lease, err := s.Grant(t.Context(), time.Hour)
	testenv.Check(t, err)
	other := open(t, kubetest.Admin, Options{Namespace: space, ReadOnly: true}).objects
	names := []string{"tenure", fmt.Sprintf("tenure-lease-%016x", uint64(lease.ID))}
	for _, name := range names {
		l, err := other.lease(t.Context(), name)
		testenv.Check(t, err)
		l.Labels["backup"], l.Annotations["prune"], l.Finalizers = "no", "never", []string{"example.com/keep"}
		l.OwnerReferences = append(l.OwnerReferences, meta.OwnerReference{APIVersion: "v1", Kind: "ConfigMap", Name: "owner", UID: "1"})
		_, err = other.write(t.Context(), l)
		testenv.Check(t, err)
	}
	for range 2 { // after a read, and after a write
		_, err = s.Renew(t.Context(), lease.ID)
		testenv.Check(t, err)
		_, err = s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
		testenv.Check(t, err)
	}
	for _, name := range names {
		text := admin(t, http.MethodGet, leasesOf(space)+"/"+name, "")
		for _, want := range []string{`"team":"a"`, `"note":"b c"`, `"backup":"no"`, `"prune":"never"`, "example.com/keep", `"name":"owner"`} {
			if !strings.Contains(text, want) {
				t.Errorf("no %s in %s", want, text)
			}
		}
	}
}

func TestARefusedMemberIsToldWhyAndLeavesNoLease(t *testing.T) {
	t.Parallel()
	quota := func(used, n int) func(*testing.T) string {
		return func(t *testing.T) string {
			space := namespace(t, "")
			at, hard := "/api/v1/namespaces/"+space+"/resourcequotas", `"hard": {"count/leases.coordination.k8s.io": "`+fmt.Sprint(n)+`"}`
			admin(t, http.MethodPost, at, `{"metadata": {"name": "q"}, "spec": {`+hard+`}}`)
			admin(t, http.MethodPut, at+"/q/status", // as the controller would
				`{"metadata": {"name": "q"}, "status": {`+hard+`, "used": {"count/leases.coordination.k8s.io": "`+fmt.Sprint(used)+`"}}}`)
			awaitRefusal(t, space, "exceeded quota", used < n)
			return space
		}
	}
	for name, c := range map[string]struct {
		token   string
		prepare func(*testing.T) string
		is      error
		says    string
	}{
		"no namespace": {kubetest.Admin, func(*testing.T) string { return "absent" }, store.ErrInvalid, "does not exist"},
		"terminating": {kubetest.Admin, func(t *testing.T) string {
			space := namespace(t, "")
			admin(t, http.MethodDelete, "/api/v1/namespaces/"+space, "")
			awaitRefusal(t, space, "being terminated", false)
			return space
		}, store.ErrInvalid, "is being deleted"},
		"quota of none": {kubetest.Admin, quota(0, 0), store.ErrDenied, "allows no more Leases"},
		"quota of one":  {kubetest.Admin, quota(0, 1), store.ErrDenied, "allows no more Leases"},
		// Other members may leave.
		"quota used up":        {kubetest.Admin, quota(3, 3), store.ErrUnavailable, "allows no more Leases"},
		"quota nearly used up": {kubetest.Admin, quota(9, 10), store.ErrUnavailable, "allows no more Leases"},
		"policy": {kubetest.Admin, func(t *testing.T) string {
			space, at := namespace(t, ""), "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic"
			admin(t, http.MethodPost, at+"ies", `{"metadata": {"name": "`+space+`"}, "spec": {"matchConstraints": {
				"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "`+space+`"}}, "resourceRules": [
				{"apiGroups": ["coordination.k8s.io"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["leases"]}]},
				"validations": [{"expression": "object.metadata.name.contains('-lease-')"}]}}`)
			admin(t, http.MethodPost, at+"ybindings", `{"metadata": {"name": "`+space+`"}, "spec": {"policyName": "`+space+`", "validationActions": ["Deny"]}}`)
			awaitRefusal(t, space, "denied request", false)
			return space
		}, store.ErrDenied, "an admission policy rejected"},
		"no delete": {kubetest.Member, func(t *testing.T) string {
			return namespace(t, `"get", "list", "watch", "create", "update"`)
		}, store.ErrDenied, rule},
		"no update": {kubetest.Member, func(t *testing.T) string { return namespace(t, `"get", "create", "delete"`) }, store.ErrDenied, rule},
		"no create": {kubetest.Member, func(t *testing.T) string { return namespace(t, `"get", "update", "delete"`) }, store.ErrDenied, rule},
		"resourceNames": {kubetest.Member, func(t *testing.T) string {
			return namespaceWith(t, `"verbs": ["create"]`, `"verbs": [`+allVerbs+`], "resourceNames": ["tenure"]`)
		}, store.ErrDenied, "without resourceNames: " + rule},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			space := c.prepare(t)
			m, err := tenure.Join(t.Context(), open(t, c.token, Options{Namespace: space}), tenure.Options{})
			if err == nil {
				t.Fatal("the member has joined", m.Close())
			}
			if !errors.Is(err, c.is) || errors.Is(err, store.ErrUnavailable) != errors.Is(c.is, store.ErrUnavailable) || !strings.Contains(err.Error(), c.says) ||
				c.token == kubetest.Admin && strings.Contains(err.Error(), rule) {
				t.Errorf("got %v, want %v that says %q", err, c.is, c.says)
			}
			if left := admin(t, http.MethodGet, leasesOf(space), ""); !strings.Contains(left, `"items":[]`) {
				t.Errorf("left behind: %s", left)
			}
		})
	}
}

// awaitRefusal waits until the API server has noticed a setting. A quota with room for one Lease refuses no dry run, but says that
// its status is unknown before it is in force.
func awaitRefusal(t *testing.T, space, text string, room bool) {
	t.Helper()
	testenv.Eventually(t, "the API server notices: "+text, func() bool {
		_, err := apiServer(t).Do(t.Context(), http.MethodPost, leasesOf(space)+"?dryRun=All", `{"metadata": {"name": "x"}}`)
		return room && err == nil || err != nil && strings.Contains(err.Error(), text)
	})
}

func TestAMissingRightToListOrWatchIsKnownAtOnce(t *testing.T) {
	t.Parallel()
	for verbs, warns := range map[string]bool{`"get", "list"`: true, `"get", "watch"`: true, `"get", "list", "watch"`: false} {
		s := open(t, kubetest.Member, Options{Namespace: namespace(t, verbs)})
		if strings.Contains(s.Warning(), rule) != warns {
			t.Errorf("with %s: warning %q", verbs, s.Warning())
		}
	}
}

func TestAReaderOnlyReads(t *testing.T) {
	t.Parallel()
	conf := over(config(t, kubetest.Member), func(r *http.Request) *http.Response {
		if r.Method != http.MethodGet || !strings.Contains(r.UserAgent(), " tenure/") {
			t.Errorf("%s %s by %q", r.Method, r.URL, r.UserAgent())
		}
		return nil
	})
	s, err := Open(t.Context(), conf, Options{Namespace: namespace(t, `"get"`), ReadOnly: true})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	if l, err := s.List(t.Context(), store.Prefix("")); err != nil || len(l.Entries) > 0 {
		t.Error(l, err)
	}
}

func TestCertificatesInTheURLOverrideTheKubeconfig(t *testing.T) {
	t.Parallel()
	server, file := apiServer(t), filepath.Join(t.TempDir(), "config")
	testenv.Check(t, server.Config(file, kubetest.Admin))
	try := func(ctx context.Context, params ...string) error {
		query := url.Values{"kubeconfig": {file}}
		for i := 0; i < len(params); i += 2 {
			query.Set(params[i], params[i+1])
		}
		s, err := OpenURL(ctx, "kube://default/certificates?"+query.Encode())
		if err != nil {
			return err
		}
		return s.Close()
	}
	for says, params := range map[string][]string{
		"is not trusted":                       {"cacert", server.Certs.CA},
		`User "tenure test client" cannot get`: {"cert", server.Certs.Client, "certkey", server.Certs.ClientKey},
		"give both or neither":                 {"cert", server.Certs.Client},
	} {
		if err := try(t.Context(), params...); err == nil || errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), says) {
			t.Errorf("%v: got %v, want a lasting error that says %q", params, err, says)
		}
	}
	text, err := os.ReadFile(file)
	testenv.Check(t, err)
	testenv.Check(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), server.CA, "absent")), 0o600))
	testenv.Check(t, try(t.Context(), "cacert", server.CA))
}
