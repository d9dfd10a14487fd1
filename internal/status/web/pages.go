package web

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/internal/status/web/overview"
)

// Pages holds the functions that supply each route's content. They must be safe for concurrent use. Those that take a context read the
// store, and must return when the context ends.
type Pages struct {
	// Standing returns this process's current role in an election.
	Standing func(election string) Standing
	// Healthy returns an error if the process should be restarted. Ready returns an error if clients should not be sent to it.
	Healthy func() error
	Ready   func(context.Context) error
	Metrics http.Handler // may be nil

	Member    func() (any, error)
	Elections func(context.Context) (any, error)
	Election  func(ctx context.Context, name string) (any, error)
	Leader    func(ctx context.Context, name string) (any, error)
	History   func(ctx context.Context, name string) (any, error)
	Jobs      func(context.Context) (any, error)

	// Overview supplies the content of the page at "/". It is never called concurrently. If it is nil, that page is not served.
	Overview func(context.Context) (*overview.Document, error)
}

// Standing is a process's role in an election, and the leader as far as the process knows.
type Standing struct {
	Election string       `json:"election"`
	Leads    bool         `json:"leads"` // this process leads now
	Leader   string       `json:"leader,omitempty"`
	Endpoint string       `json:"endpoint,omitempty"`
	Token    tenure.Token `json:"token,omitempty"`
	Reason   string       `json:"reason,omitempty"` // why it does not lead
}

const (
	readsAtOnce  = 4
	readTimeout  = 5 * time.Second
	probeTimeout = 2 * time.Second
)

// page handles the requests for one route. If the route includes NAME, election is that name.
type page func(w http.ResponseWriter, r *http.Request, election string)

// Handler returns a handler that serves the pages. Unless anyHost is true, it refuses requests
// whose Host header is a name other than localhost.
func Handler(p Pages, anyHost bool) http.Handler {
	queries := newLimiter(readsAtOnce, readTimeout)
	probes := newLimiter(1, probeTimeout) // separate, so that probes do not wait for queries
	ofElection := func(read func(context.Context, string) (any, error)) page {
		return func(w http.ResponseWriter, r *http.Request, election string) {
			v, err := queries.do(r.Context(), func(ctx context.Context) (any, error) { return read(ctx, election) })
			replyRead(w, v, err)
		}
	}
	pages := map[string]page{
		"/leader/NAME": func(w http.ResponseWriter, _ *http.Request, election string) {
			standing, status := p.Standing(election), http.StatusServiceUnavailable
			if standing.Leads {
				status = http.StatusOK
			}
			reply(w, status, standing)
		},
		"/livez":   func(w http.ResponseWriter, _ *http.Request, _ string) { replyState(w, nil) },
		"/healthz": func(w http.ResponseWriter, _ *http.Request, _ string) { replyState(w, p.Healthy()) },
		"/readyz": func(w http.ResponseWriter, r *http.Request, _ string) {
			_, err := probes.do(r.Context(), func(ctx context.Context) (any, error) { return nil, p.Ready(ctx) })
			replyState(w, err)
		},
		"/metrics": func(w http.ResponseWriter, r *http.Request, _ string) {
			if p.Metrics == nil {
				replyError(w, http.StatusNotFound, "no metrics here; this program serves them at another path, or not at all")
				return
			}
			p.Metrics.ServeHTTP(w, r)
		},
		"/v1/member": func(w http.ResponseWriter, _ *http.Request, _ string) {
			v, err := p.Member()
			replyRead(w, v, err)
		},
		"/v1/elections": func(w http.ResponseWriter, r *http.Request, _ string) {
			v, err := queries.do(r.Context(), p.Elections)
			replyRead(w, v, err)
		},
		"/v1/jobs": func(w http.ResponseWriter, r *http.Request, _ string) {
			v, err := queries.do(r.Context(), p.Jobs)
			replyRead(w, v, err)
		},
		"/v1/elections/NAME":         ofElection(p.Election),
		"/v1/elections/NAME/leader":  ofElection(p.Leader),
		"/v1/elections/NAME/history": ofElection(p.History),
	}
	if p.Overview != nil {
		cache := newOverviewCache(p.Overview)
		pages["/"] = frontPage()
		for _, name := range []string{"icon.svg", "page.css", "page.js", "groups.js", "highlight.js", "jobs.js", "links.js", "runs.js", "summary.js"} {
			pages["/"+name] = file(name)
		}
		pages["/overview.json"] = func(w http.ResponseWriter, r *http.Request, _ string) { cache.reply(w, r) }
	}
	return readOnly{anyHost, pages}
}

// electionPrefixes are the path prefixes that are followed by an election's name.
var electionPrefixes = []string{"/leader/", "/v1/elections/"}

// pageOf splits an escaped path into the route and the election's name. Because the path is still escaped, a slash in a name does not
// separate segments.
//
// http.ServeMux is unsuitable for two reasons: it redirects non-canonical paths, which a load balancer treats as success, and it does not
// accept "/" as a name.
func pageOf(path string) (page, election string, ofElection bool) {
	for _, prefix := range electionPrefixes {
		if rest, ok := strings.CutPrefix(path, prefix); ok {
			name, after, more := strings.Cut(rest, "/")
			if more {
				after = "/" + after
			}
			return prefix + "NAME" + after, name, true
		}
	}
	return path, "", false
}

// show dispatches a request to the page for its path.
func show(pages map[string]page, w http.ResponseWriter, r *http.Request) {
	// http.StripPrefix removes the leading slash if its prefix ends with one, so restore it.
	path, election, ofElection := pageOf("/" + strings.TrimPrefix(r.URL.EscapedPath(), "/"))
	answer := pages[path]
	if answer == nil {
		replyNoPage(w)
		return
	}
	if ofElection {
		var err error
		if election, err = url.PathUnescape(election); err == nil {
			err = name.Check("election name", election, tenure.MaxName)
		}
		if err != nil {
			replyError(w, http.StatusBadRequest, err.Error())
			return
		}
	}
	answer(w, r, election)
}

func replyNoPage(w http.ResponseWriter) {
	replyError(w, http.StatusNotFound, "no such page; try / in a browser, /leader/NAME, /livez, /healthz, /readyz, /metrics, /v1/member, /v1/jobs, "+
		"/v1/elections, /v1/elections/NAME, /v1/elections/NAME/leader or /v1/elections/NAME/history; write a slash in NAME as %2F")
}
