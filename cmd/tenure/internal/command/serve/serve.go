// Package serve implements the commands for people who run a store: serve runs an embedded etcd server, servers manages a cluster of such
// servers, and schema prints the SQL that sets up a store in PostgreSQL or MySQL.
package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/listen"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/embedded"
)

// NewServe returns the command "tenure serve".
func NewServe(c *cli.Flags) *cobra.Command {
	var f serveFlags
	cmd := &cobra.Command{
		Use:   "serve --data DIR",
		Short: "Run a store server, alone or as one of three or five",
		Long: `Runs a server that stores elections, for use without an etcd cluster. It prints the --store to
use once it serves, and runs until a signal stops it.

One server is enough for a test, or where the store may be lost with its disk. Three servers
survive the loss of one, and five the loss of two.`,
		Example: `  tenure serve --name a --data /var/lib/tenure`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && strings.ContainsAny(os.Getenv("FLAGS"), "#\r") { // the packaged systemd unit passes $FLAGS as arguments
				return cli.Usage(cmd, "want no arguments: put all of FLAGS= on one line, and each comment on a line of its own")
			}
			return cli.NoArguments(cmd, args)
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, err := f.config(cmd.ErrOrStderr())
			if err == nil {
				err = f.listen.Check()
			}
			if err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			f.markIgnored(cmd)
			cli.WarnIgnored(cmd)
			if cmd.Flags().Changed("restore") {
				err = restore(c, cmd, conf, f.restore)
			} else {
				err = serve(c, cmd, &f, conf)
			}
			if errors.Is(err, embedded.ErrInvalid) {
				return cli.Usage(cmd, "%w", err)
			}
			return err
		},
	}
	f.add(cmd)
	return cmd
}

type serveFlags struct {
	conf    embedded.Config
	peers   []string
	restore string
	// verbose enables etcd's own log messages.
	verbose bool
	listen  listen.Flags
}

func (f *serveFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.conf.Name, "name", "", "name of this server (default from --data, or hostname)")
	flags.StringVar(&f.conf.Dir, "data", "", "data directory, for this server only")
	flags.BoolVar(&f.conf.Adopt, "adopt", false, "take over the data of a stopped etcd server in --data")
	flags.StringSliceVar(&f.peers, "peers", nil, "all servers of a new cluster, as NAME=HOST:PORT,...")
	flags.StringSliceVar(&f.conf.Join, "join", nil, "client addresses of a running cluster to join")
	flags.StringVar(&f.conf.Replaces, "replaces", "", "if --data is empty: take the place of the named server, even if it has the same --name")
	flags.StringVar(&f.restore, "restore", "", "write this backup into an empty --data, and exit")
	flags.StringVar(&f.conf.Client, "client", "", "address where clients reach this server (default 127.0.0.1:2379)")
	flags.StringVar(&f.conf.Peer, "peer", "", "address where other servers reach it (default from --peers)")
	flags.StringVar(&f.conf.ListenClient, "listen-client", "", "where to listen (default --client; for a name, all interfaces)")
	flags.StringVar(&f.conf.ListenPlain, "listen-plain", "", "loopback address where clients may also connect without TLS")
	flags.StringVar(&f.conf.ListenPeer, "listen-peer", "", "where to listen (default --peer; for a name, all interfaces)")
	for whose, t := range map[string]*embedded.TLS{"client": &f.conf.ClientTLS, "peer": &f.conf.PeerTLS} {
		flags.StringVar(&t.Cert, whose+"-cert", "", "certificate to show to "+whose+"s; a renewed file is read again")
		flags.StringVar(&t.Key, whose+"-key", "", "that certificate's key")
		flags.StringVar(&t.CA, whose+"-ca", "", "authorities that must have signed the certificates of "+whose+"s")
	}
	flags.BoolVar(&f.conf.Insecure, "insecure", false, "let other hosts and users connect without certificates")
	flags.DurationVar(&f.conf.ElectionTimeout, "election-timeout", 0, "time without heartbeats before servers elect a new leader (default 1s)")
	flags.DurationVar(&f.conf.Retention, "retention", 0, "how long to keep the log of changes (default 5m)")
	flags.Int64Var(&f.conf.Quota, "quota", 0, "largest size of the database in bytes (default 2 GiB)")
	flags.IntVar(&f.conf.Priority, "priority", 0, "servers with a higher priority lead first")
	flags.BoolVarP(&f.verbose, "verbose", "v", false, "also log etcd's messages")
	f.listen.Add(cmd)
	cli.GroupFlags(flags, "Flags for this server",
		"name", "data", "client", "listen-client", "quota", "retention", "adopt", "restore", "listen", "listen-anywhere", "verbose")
	cli.GroupFlags(flags, "Flags for a cluster", "peers", "peer", "listen-peer", "join", "replaces", "priority", "election-timeout")
	cli.GroupFlags(flags, "Flags for TLS", "client-cert", "client-key", "client-ca", "peer-cert", "peer-key", "peer-ca", "listen-plain", "insecure")
}

// markIgnored marks the flags that have no effect, so that the user is warned about them. --restore is meant to be added to the server's
// usual flags, so it causes no extra warnings.
func (f *serveFlags) markIgnored(cmd *cobra.Command) {
	cli.MarkIgnored(cmd.Flags(), "on a server, which is a store itself; give its address in --client", "store")
	if f.conf.Insecure && f.conf.ClientTLS.CA != "" && f.conf.PeerTLS.CA != "" {
		cli.MarkIgnored(cmd.Flags(), "with both --client-ca and --peer-ca, which require certificates; leave it out", "insecure")
	}
	f.listen.MarkIgnored(cmd)
}

func (f *serveFlags) config(log io.Writer) (embedded.Config, error) {
	conf := f.conf
	conf.SameUser = true
	conf.Name = cmp.Or(conf.Name, embedded.NameIn(conf.Dir), shortHostname())
	for address, files := range map[*string]embedded.TLS{
		&conf.Client: conf.ClientTLS, &conf.ListenClient: conf.ClientTLS, &conf.Peer: conf.PeerTLS, &conf.ListenPeer: conf.PeerTLS,
		&conf.ListenPlain: {},
	} {
		*address = hostPort(*address, files)
	}
	conf.Join = slices.Clone(conf.Join)
	for i, address := range conf.Join {
		conf.Join[i] = hostPort(address, conf.ClientTLS)
	}
	for _, peer := range f.peers {
		name, address, ok := strings.Cut(strings.TrimSpace(peer), "=")
		address = hostPort(address, conf.PeerTLS)
		if !ok {
			return conf, fmt.Errorf("invalid peer %q in --peers: want NAME=HOST:PORT", peer)
		}
		if _, ok := conf.Peers[name]; ok {
			return conf, fmt.Errorf("--peers names %q twice: give each server its own name", name)
		}
		if conf.Peers == nil {
			conf.Peers = map[string]string{}
		}
		conf.Peers[name] = address
	}
	level := slog.LevelInfo
	if f.verbose {
		level = slog.LevelDebug
	}
	conf.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: level}))
	return conf, nil
}

func shortHostname() string {
	host, _ := os.Hostname() // on error, embedded.Start rejects the empty name
	short, _, _ := strings.Cut(host, ".")
	return short
}

// hostPort strips the URL scheme and trailing slash from address, as etcd requires. If the scheme does not match the server's TLS settings,
// the address is returned unchanged, and is rejected later.
func hostPort(address string, files embedded.TLS) string {
	scheme := "http://"
	if files != (embedded.TLS{}) {
		scheme = "https://"
	}
	address = strings.TrimSpace(address)
	if len(address) >= len(scheme) && strings.EqualFold(address[:len(scheme)], scheme) {
		return strings.TrimSuffix(address[len(scheme):], "/")
	}
	return address
}

// startLimit is the time after which systemd is told that the server is ready, even if it is not serving yet. The first of three servers
// cannot serve until a second one is up, and that must not block the boot.
const startLimit = 10 * time.Second

// serve runs a server until a signal stops it or it fails.
func serve(c *cli.Flags, cmd *cobra.Command, f *serveFlags, conf embedded.Config) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	notify := systemd.Start(func(err error) { conf.Logger.Warn(err.Error()) })
	defer notify.Close()
	defer context.AfterFunc(ctx, notify.Stopping)()
	notify.Status("does not serve yet")
	defer time.AfterFunc(startLimit, notify.Ready).Stop()
	site, err := f.openSite(conf)
	if err != nil {
		return err
	}
	s, err := embedded.Start(ctx, conf)
	if err != nil {
		site.close()
		if errors.Is(err, context.Canceled) && ctx.Err() != nil {
			return nil // stopped by a signal while waiting for the other servers
		}
		return err
	}
	err = serveUntil(ctx, c, cmd, s, conf, site, notify)
	stop() // let a second signal kill the process
	site.close()
	if closeErr := s.Close(); err == nil { // prefer the error that stopped the server
		err = closeErr
	}
	return err
}

// serveUntil waits until s is usable, and announces that on standard output and to systemd. It then blocks until ctx ends or s stops.
func serveUntil(ctx context.Context, c *cli.Flags, cmd *cobra.Command, s *embedded.Server, conf embedded.Config, site *serverSite, notify *systemd.Notifier) error {
	site.started(s)
	if awaitUsable(ctx, s, conf, func(err error) { notify.Status("does not serve: " + cli.OneLine(err.Error())) }) {
		err := site.serves(ctx, s)
		if err == nil {
			err = printServing(c, cmd, s, conf.ClientTLS, site)
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
		notify.Status("serves")
		notify.Ready()
	}
	select {
	case <-ctx.Done():
		return nil
	case <-s.Done():
		return s.Err()
	}
}
