package inspect

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/listen"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/host/localuser"
	"github.com/tenure-go/tenure/internal/status/web"
	"github.com/tenure-go/tenure/internal/status/web/overview"
	"github.com/tenure-go/tenure/internal/storectx/staleleases"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// UIJSON is printed with --json once the page can be opened.
type UIJSON struct {
	URL string `json:"url"`
}

type uiFlags struct {
	*cli.Flags
	listen    listen.Flags
	noBrowser bool
}

// NewUI returns the command "tenure ui".
func NewUI(c *cli.Flags) *cobra.Command {
	f := uiFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Show all elections, groups and jobs in the browser",
		Long: `Serves a page that shows all elections, jobs and groups of the store, with their problems first.

The command prints the URL of the page, opens it where there is a desktop, and runs until it is
interrupted. The page changes nothing. Members and servers with --listen show the same page.
On Linux, only you and root can open it, unless you give --listen.

To link to a job, an election or a group, copy the link next to its name, or add #job=NAME,
#election=NAME or #group=NAME to the page's URL, with NAME URL-encoded. A search is in the
address bar, as #search=WORDS. For links that last, choose a fixed port with --listen.

At /metrics, Prometheus gets the state of each job and group, and the election outages.

A dead member is shown as gone within two TTLs, but not before this command has run for one TTL.
If --store is a database replica that lags, live members are shown as gone, too.`,
		Example: `  tenure ui
  tenure ui --listen 127.0.0.1:9100 --no-browser`,
		Args: cli.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			err := f.listen.Check()
			if f.listen.Address == "" {
				err = errors.New("--listen is empty: leave it out for a free port")
			}
			if err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			f.listen.MarkIgnored(cmd)
			cli.WarnIgnored(cmd)
			return f.serve(cmd)
		},
	}
	f.listen.AddServing(cmd)
	cmd.Flags().BoolVar(&f.noBrowser, "no-browser", false, "print the URL only")
	return cmd
}

// serve serves the page until the command is interrupted.
func (f *uiFlags) serve(cmd *cobra.Command) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	l, err := f.listen.Listen()
	if err != nil {
		return err
	}
	st, err := awaitStore(ctx, f.Flags, cmd)
	if err != nil || st == nil {
		return errors.Join(err, l.Close())
	}
	defer func() { _ = st.Close() }() // nothing was written
	name, err := f.WhichStore()
	if err != nil {
		return errors.Join(err, l.Close())
	}
	if name == stores.Local {
		name = stores.Absolute(name)
	}
	file, isFile := strings.CutPrefix(stores.Absolute(name), "sqlite:")
	name = storeurl.Redacted(name)
	if observeMembers(ctx, cmd, st) {
		name += " (a replica: if it lags, live members are shown as dead)"
	}
	report := func(trouble string) { cmd.PrintErrf("tenure: HTTP: %s\n", cli.OneLine(trouble)) }
	if !cmd.Flags().Changed("listen") {
		l = sameUser{l, stores.Throttle(func(err error) { report(err.Error() + "; to serve all users of this host, give --listen") })}
	}
	pages := uiPages(st, name)
	if isFile {
		pages.Overview = requireFile(file, pages.Overview)
	}
	site := f.listen.ServeSite(l, pages, report)
	defer site.Close()
	if err := f.print(cmd, site.URL()+"/"); err != nil {
		return err
	}
	if !f.noBrowser {
		openBrowser(site.URL() + "/")
	}
	<-ctx.Done()
	return nil
}

// requireFile makes the page warn while the SQLite file is missing, which a read-only store would show as an empty store. If the file has
// existed before, the read fails, so that the page keeps the last state.
func requireFile(path string, read func(context.Context) (*overview.Document, error)) func(context.Context) (*overview.Document, error) {
	missing := func() bool {
		_, err := os.Stat(path)
		return errors.Is(err, fs.ErrNotExist)
	}
	existed := !missing()
	return func(ctx context.Context) (*overview.Document, error) {
		gone := missing()
		if gone && existed {
			return nil, fmt.Errorf("the file %s was moved or removed", path)
		}
		existed = !gone
		doc, err := read(ctx)
		if gone && err == nil {
			doc.Trouble = "The file " + path + " does not exist yet. Start a member, or check --store."
		}
		return doc, err
	}
}

// sameUser is a listener that closes the connections of other users.
type sameUser struct {
	net.Listener
	report func(error)
}

func (l sameUser) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		why := localuser.Check(conn)
		if why == nil {
			return conn, nil
		}
		l.report(why)
		_ = conn.Close() // nothing was written
	}
}

// observeMembers makes st monitor heartbeats in the background from now on. That way, even an occasional page request can tell immediately
// which members are dead. It reports whether the store is a database replica.
func observeMembers(ctx context.Context, cmd *cobra.Command, st store.Store) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var replica atomic.Bool
	ctx = staleleases.WithReader(ctx, staleleases.Reader{Display: true, OnReplica: func() {
		said := replica.Swap(true)
		if !said {
			cmd.PrintErrln("tenure: note:", replicaNote)
		}
	}})
	_, _ = st.List(ctx, store.Keys("ready")) // monitoring starts even if this read fails
	return replica.Load()
}

func (f *uiFlags) print(cmd *cobra.Command, url string) error {
	if f.JSON {
		return cli.PrintJSON(cmd.OutOrStdout(), UIJSON{url})
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), url)
	return err
}

// uiPages returns the pages of a process that only reads the store. name is displayed, so it must not contain secrets.
func uiPages(st store.Store, name string) web.Pages {
	const none = "this process does not take part in elections"
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), listen.BuildInfo())
	registry.MustRegister(promtrace.Jobs(st), promtrace.Outages(st), promtrace.Shards(st))
	pages := listen.StorePages("tenure ui, from the store "+name, func() (store.Store, error) { return st, nil })
	pages.Standing = func(election string) web.Standing { return web.Standing{Election: election, Reason: none} }
	pages.Member = func() (any, error) { return nil, web.NotFoundError(none) }
	pages.Healthy = func() error { return nil }
	pages.Ready = func(ctx context.Context) error {
		_, err := st.List(ctx, store.Keys("ready"))
		return err
	}
	pages.Metrics = listen.MetricsPage(registry)
	return pages
}
