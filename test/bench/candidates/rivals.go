package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/bsm/redislock"
	consul "github.com/hashicorp/consul/api"
	_ "github.com/jackc/pgx/v5/stdlib" // mysqlstore registers the other driver
	"github.com/redis/go-redis/v9"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// server returns the parts of Tenure's URL, from which a rival takes what it needs.
func (c *candidate) server() *url.URL {
	u, err := url.Parse(c.url)
	if err != nil {
		panic(err)
	}
	return u
}

func (c *candidate) leadUntil(ended <-chan struct{}) {
	c.lead(ended, func() bool {
		select {
		case <-ended:
			return false
		default:
			return true
		}
	})
}

// leadWhile calls check at the pace of Tenure's heartbeat, and leads until that fails.
func (c *candidate) leadWhile(check func() error) (err error) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for tick := time.Tick(ttl / 5); err == nil; err = check() {
			<-tick
		}
	}()
	c.leadUntil(ended)
	<-ended
	return err
}

func (c *candidate) advisoryLock(ctx context.Context) error {
	u := c.server()
	u.RawQuery = "sslmode=disable"
	return c.sqlLock(ctx, "pgx", u.String(), "SELECT pg_advisory_lock(hashtext('%s'))")
}

func (c *candidate) getLock(ctx context.Context) error {
	u := c.server()
	return c.sqlLock(ctx, "mysql", fmt.Sprintf("%s@tcp(%s)/", u.User, u.Host), "SELECT GET_LOCK('%s', 86400)")
}

// sqlLock holds a lock of a connection. That has no TTL, so the leader stops only if a ping fails, or takes a whole TTL.
func (c *candidate) sqlLock(ctx context.Context, driver, source, query string) error {
	db, err := sql.Open(driver, source)
	if err != nil {
		return err
	}
	defer c.close(db)
	login, cancel := context.WithTimeout(ctx, 2*ttl)
	defer cancel()
	conn, err := db.Conn(login)
	if err != nil {
		return err
	}
	defer c.close(conn)
	c.tell("waits")
	if _, err := conn.ExecContext(ctx, fmt.Sprintf(query, c.election)); err != nil {
		return err
	}
	return c.leadWhile(func() error {
		ctx, cancel := context.WithTimeout(ctx, ttl)
		defer cancel()
		return conn.PingContext(ctx)
	})
}

// redisLock leads until the lock is gone, or a refresh fails a TTL after the last success.
func (c *candidate) redisLock(ctx context.Context) error {
	client := redis.NewClient(&redis.Options{Addr: c.server().Host})
	defer c.close(client)
	c.tell("waits")
	waiting, cancel := context.WithTimeout(ctx, time.Hour) // or Obtain gives up after a TTL
	defer cancel()
	lock, err := redislock.Obtain(waiting, client, c.election, ttl, &redislock.Options{RetryStrategy: redislock.LinearBackoff(ttl / 20)})
	if err != nil {
		return err
	}
	refreshed := time.Now()
	return c.leadWhile(func() error {
		err := lock.Refresh(ctx, ttl, nil)
		if err == nil {
			refreshed = time.Now()
		}
		if errors.Is(err, redislock.ErrNotObtained) || time.Since(refreshed) > ttl {
			return err
		}
		return ctx.Err()
	})
}

func (c *candidate) concurrency(ctx context.Context) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.server().Host}, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer c.close(client)
	session, err := concurrency.NewSession(client, concurrency.WithTTL(int(ttl.Seconds())))
	if err != nil {
		return err
	}
	c.tell("waits")
	if err := concurrency.NewElection(session, c.election).Campaign(ctx, c.id); err != nil {
		return err
	}
	c.leadUntil(session.Done())
	return nil
}

// consulLock has the retries of the command "consul lock".
func (c *candidate) consulLock(ctx context.Context) error {
	client, err := consul.NewClient(&consul.Config{Address: c.server().Host})
	if err != nil {
		return err
	}
	lock, err := client.LockOpts(&consul.LockOptions{Key: c.election, SessionTTL: ttl.String(), MonitorRetries: 3, MonitorRetryTime: time.Second})
	if err != nil {
		return err
	}
	c.tell("waits")
	lost, err := lock.Lock(ctx.Done())
	if lost == nil { // after an error, or the end of ctx
		return err
	}
	c.leadUntil(lost)
	return lock.Unlock()
}

// clientGo has the proportions of the core components' durations: 15 s, 10 s and 2 s.
func clientGo(lease time.Duration) func(*candidate, context.Context) error {
	return func(c *candidate, ctx context.Context) error {
		conf, err := clientcmd.BuildConfigFromFlags("", c.server().Query().Get("kubeconfig"))
		if err != nil {
			return err
		}
		c.tell("waits")
		leaderelection.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
			Lock: &resourcelock.LeaseLock{
				LeaseMeta: meta.ObjectMeta{Namespace: "default", Name: c.election},
				Client:    typed.NewForConfigOrDie(conf), LockConfig: resourcelock.ResourceLockConfig{Identity: c.id},
			},
			LeaseDuration: lease, RenewDeadline: lease * 2 / 3, RetryPeriod: lease * 2 / 15,
			Callbacks: leaderelection.LeaderCallbacks{
				OnStartedLeading: func(ctx context.Context) { c.leadUntil(ctx.Done()) },
				OnStoppedLeading: c.quit,
			},
		})
		return nil
	}
}
