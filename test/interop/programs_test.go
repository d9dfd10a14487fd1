package interop

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-co-op/gocron/v2"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/redis/go-redis/v9"
	clientv3 "go.etcd.io/etcd/client/v3"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/compat"
	"github.com/tenure-go/tenure/managerlead"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/consulstore"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/kubestore"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/redisstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

// run calls a recipe with work as the users of its tool write it. "old" is the tool alone, and "both" the first deployment.
func (p *program) run(ctx context.Context, recipe string, st store.Store, m *tenure.Member) error {
	addControllers := func(mgr manager.Manager) error { return mgr.Add(manager.RunnableFunc(p.deaf)) }
	return map[string]func() error{
		"client-go both": func() error { return holdingAnOldLease(ctx, m, p.kube(), p.detached) },
		"client-go":      func() error { return fromClientGo(ctx, st, p.detached) },
		"client-go with a hand-over": func() error {
			return fromClientGoWithAHandOver(ctx, m, func(ctx context.Context) { _ = p.deaf(ctx) })
		},
		"controller-runtime": func() error {
			return operate(ctx, must(managerlead.New(p.kube(), operatorOptions("jobs", "operator"))), p.deaf)
		},
		"controller-runtime that lives on": func() error { return fromControllerRuntime(ctx, st, noCluster, addControllers) },

		"concurrency both": func() error {
			return fromConcurrencyWithBoth(ctx, m, p.etcd(), p.id, func(ctx context.Context, _ int64) error { return p.deaf(ctx) })
		},
		"concurrency": func() error { return fromConcurrency(ctx, p.etcd(), "tenure/", p.deaf) },
		"pd both":     func() error { return holdingAnOldKey(ctx, m, p.etcd(), "leader", p.id, p.obedient) },
		"pd": func() error {
			return fromPD(ctx, p.etcd(), func(_ context.Context, check func() bool, _ clientv3.Txn) error { return p.while(check) })
		},

		"consul":    func() error { return fromConsul(ctx, st, func(<-chan struct{}) error { return p.deaf(ctx) }) },
		"doozer":    func() error { return fromDoozer(ctx, st, &net.TCPAddr{Port: 80}, &roles{p: p}) },
		"horaemeta": func() error { return compat.HoraeMeta(&roles{p: p}).Run(ctx, m, "meta", tenure.LeadOptions{}) },
		"gigo-lib": func() error {
			node := must(cluster.New(st, "billing", p.id, cluster.Options{Leader: func(ctx context.Context, _ tenure.Term) error { return p.obedient(ctx) }}))
			must(node, node.Start(ctx))
			<-ctx.Done()
			return node.Close()
		},

		"advisory old": func() error { return p.postgres(func(db *sql.DB) error { return withAdvisoryLock(ctx, db, p.deaf) }) },
		"advisory both": func() error {
			return p.postgres(func(db *sql.DB) error { return holdingAnAdvisoryLock(ctx, m, db, p.deaf) })
		},
		"advisory": func() error {
			return withDB(p.url, func(db *sql.DB) error { return fromAdvisoryLocks(ctx, db, p.deaf) })
		},
		"redsync old":  func() error { return withMutex(ctx, p.redsync(), p.deaf) },
		"redsync both": func() error { return holdingAMutex(ctx, m, p.redsync(), p.deaf) },
		"redsync":      func() error { return fromRedsync(ctx, p.redisWithStore(ctx), p.deaf) },
		"try":          func() error { return fromATryLock(ctx, m, p.deaf) },

		"gocron locker old":  func() error { return schedule(ctx, p.addJobs, gocron.WithDistributedLocker(locker{p.redsync()})) },
		"gocron locker both": func() error { return holdingALocker(ctx, m, locker{p.redsync()}, p.addJobs) },
		"gocron elector old": func() error {
			elector, stop := p.startElector()
			defer stop()
			return schedule(ctx, p.addJobs, gocron.WithDistributedElector(elector))
		},
		"gocron elector both": func() error { return holdingAnElector(ctx, m, p.startElector, p.addJobs) },
		"gocron":              func() error { return fromGocron(ctx, m, p.addJobs) },
		"gocron locker":       func() error { return schedule(ctx, p.addJobs, withTenure(m)) },
	}[recipe]()
}

func operatorOptions(namespace, id string) manager.Options {
	o := manager.Options{LeaderElection: true, LeaderElectionID: id, LeaderElectionNamespace: namespace}
	o.Metrics.BindAddress = "0"
	return o
}

func operate(ctx context.Context, mgr manager.Manager, work manager.RunnableFunc) error {
	must(mgr, errors.Join(mgr.Add(work), mgr.Start(ctx))) // an operator exits after an error
	return nil
}

func (p *program) open(ctx context.Context) store.Store {
	return must(storeurl.Open(ctx, p.url, etcdstore.Driver(), kubestore.Driver(), consulstore.Driver(), pgstore.Driver(), redisstore.Driver()))
}

func (p *program) join(ctx context.Context, st store.Store) *tenure.Member {
	return must(tenure.Join(ctx, st, tenure.Options{ID: p.id}))
}

func (p *program) kube() *rest.Config {
	return must(clientcmd.BuildConfigFromFlags("", must(url.Parse(p.url)).Query().Get("kubeconfig")))
}

func (p *program) etcd() *clientv3.Client {
	return must(clientv3.NewFromURL(must(url.Parse(p.url)).Host))
}

// postgres does without the link: behind a cut, the server would keep the advisory lock for ever.
func (p *program) postgres(use func(*sql.DB) error) error { return withDB(p.direct, use) }

func withDB(storeURL string, use func(*sql.DB) error) error {
	address, _, _ := strings.Cut(storeURL, "&schema=")
	db := must(sql.Open("pgx", address))
	defer db.Close()
	return use(db)
}

func (p *program) redsync() *redsync.Redsync {
	return redsync.New(goredis.NewPool(p.redis()))
}

func (p *program) redis() *redis.Client {
	return redis.NewClient(&redis.Options{Addr: must(url.Parse(p.url)).Host})
}

// redisWithStore creates the store of the recipe for redsync, which would otherwise begin with a wait of one TTL.
func (p *program) redisWithStore(ctx context.Context) *redis.Client {
	client := p.redis()
	st := must(redisstore.FromClient(ctx, client, redisstore.Options{Name: "tenure", AcceptDataLoss: true}))
	defer st.Close()
	must(st.List(ctx, store.Keys("any")))
	return client
}

func (p *program) addJobs(s gocron.Scheduler) error { return addJob(s, p.deaf) }

func addJob(s gocron.Scheduler, task func(context.Context) error) error {
	_, err := s.NewJob(gocron.DurationJob(100*time.Millisecond), gocron.NewTask(task), gocron.WithSingletonMode(gocron.LimitModeReschedule))
	return err
}

// locker is a gocron.Locker over redsync.
type locker struct{ *redsync.Redsync }

type jobLock struct{ *redsync.Mutex }

func (l locker) Lock(ctx context.Context, key string) (gocron.Lock, error) {
	mutex := l.NewMutex(key)
	return jobLock{mutex}, mutex.TryLockContext(ctx)
}

func (l jobLock) Unlock(ctx context.Context) error {
	_, err := l.UnlockContext(context.WithoutCancel(ctx))
	return err
}

// oldElector is a gocron.Elector that campaigns for a lock in the background.
type oldElector struct{ leads atomic.Bool }

func (e *oldElector) IsLeader(context.Context) error {
	if !e.leads.Load() {
		return errNotLeading
	}
	return nil
}

func (p *program) startElector() (_ gocron.Elector, stop func()) {
	return electorOver(func(ctx context.Context, work func(context.Context) error) error {
		return p.postgres(func(db *sql.DB) error { return withAdvisoryLock(ctx, db, work) })
	})
}

func electorOver(withLock func(ctx context.Context, work func(context.Context) error) error) (_ gocron.Elector, stop func()) {
	var e oldElector
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() {
		ended <- withLock(ctx, func(ctx context.Context) error {
			e.leads.Store(true)
			<-ctx.Done()
			e.leads.Store(false)
			return nil
		})
	}()
	return &e, func() { cancel(); fmt.Println("the elector has ended:", <-ended) }
}

// roles has the callbacks of Doozer and of HoraeMeta. It works until a callback tells it to stop.
type roles struct {
	p    *program
	stop func()
}

func (r *roles) AfterElected(ctx context.Context) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan struct{})
	r.stop = func() { cancel(); <-ended }
	go func() { _ = r.p.obedient(ctx); close(ended) }()
}

func (r *roles) BecomeMaster() error {
	if err := r.p.failure(); err != nil {
		return err
	}
	r.AfterElected(context.Background())
	return nil
}

func (r *roles) BecomeSlave(string) {
	if r.stop != nil {
		r.stop()
	}
}

func (r *roles) BeforeTransfer(context.Context) { r.stop() }
func (r *roles) ElectionError(err error)        { fmt.Println(err) }
func (r *roles) ElectionFatal(err error)        { fmt.Println(err) }
