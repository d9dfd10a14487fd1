//go:build unix

package rotations

import (
	"cmp"
	"flag"
	"fmt"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

var command = flag.String("tenure", "", "test the `command` with this absolute path")

// setups has the servers, by the first two columns of the table.
var setups = map[setup]func(*testing.T, *testenv.Certs) server{
	{"PostgreSQL", "~/.pg_service.conf"}:    postgres,
	{"PgBouncer", "~/.pg_service.conf"}:     pgBouncer(serviceFile),
	{"PgBouncer", "PGPASSWORD"}:             pgBouncer(pgVariables),
	{"MySQL", "~/.my.cnf"}:                  mysql,
	{"Redis", "REDISCLI_AUTH"}:              redis("name"),
	{"Redis, small store", "REDISCLI_AUTH"}: redis("key"),
	{"Sentinel", "REDISCLI_AUTH"}:           sentinel,
	{"NATS", "creds="}:                      nats,
	{"Consul", "CONSUL_HTTP_TOKEN_FILE"}:    consul,
	{"etcd", "TENURE_ETCD_PASSWORD_FILE"}:   etcd,
	{"Kubernetes", "tokenFile"}:             kubernetes,
	{"S3", "~/.aws/credentials"}:            s3,
	{"tenure serve", none}:                  serve,
}

type setup struct{ store, secretIn string }

// row has a server of its own. On a busy machine, the handshakes of more members overload the one thread of Redis.
type row struct {
	setup
	program string
}

// The first two rotations share the last column of the table.
const (
	newSecret      = "new secret"
	newUser        = "new user"
	newCertificate = "new client certificate"
	newAuthority   = "new authority"
	withdrawnRight = "withdrawn right"
)

var rotations = []string{newSecret, newUser, newCertificate, newAuthority, withdrawnRight}

// belowTable returns the results of the last three rotations, which the manual gives for all rows at once.
func (r row) belowTable() []string {
	switch {
	case r.secretIn == none:
		return []string{termKept, termKept, none}
	case r.program == tenureRun:
		return []string{termKept, termKept, ends}
	}
	return []string{worksAgain, worksAgain, ends}
}

// These are the results of a cell.
const (
	termKept   = "term kept"
	worksAgain = "works again"
	ends       = "ends" // with an error that names the cause
	none       = "-"
)

// The cells mostly wait, so all of them run at once, whatever -parallel says.
func TestRotations(t *testing.T) {
	round.Only(t, "failovers")
	if *command == "" {
		t.Fatal("name the command with -tenure")
	}
	starting := make(chan struct{}, 2) // more servers would starve each other on two cores
	var all sync.WaitGroup
	for r, cells := range readTable(t) {
		all.Go(func() {
			t.Run(r.store+","+path.Base(r.secretIn)+","+r.program, func(t *testing.T) {
				starting <- struct{}{}
				started := sync.OnceFunc(func() { <-starting })
				defer started()
				certs := newAuthorities(t)
				s := setups[r.setup](t, certs.served)
				rotate(t, s, certs, cells)
				started()

				var judges sync.WaitGroup
				for _, c := range cells {
					judges.Go(func() { t.Run(c.rotation, c.judge) })
				}
				judges.Wait()
			})
		})
	}
	all.Wait()
}

// rotate starts the members of one server, and then takes the manual's three steps for all of them.
func rotate(t *testing.T, s server, certs authorities, cells []*cell) {
	for i, c := range cells {
		c.prepare(t, s, certs, fmt.Sprint("app", i))
	}
	s.reload()
	for _, c := range cells {
		c.member = start(t, s.configure(t, c.home, c.old), programs[c.program]()...)
	}
	for _, c := range cells {
		c.member.awaitWork(t)
	}
	for _, c := range cells {
		c.fresh = s.configure(t, c.home, c.next)
	}
	for _, c := range cells {
		c.withdraw(s)
	}
	copyCerts(t, certs.served, certs.next)
	s.reload()
}

func TestTheManualHasARowForEachSetup(t *testing.T) {
	table := readTable(t)
	for setup := range setups {
		if len(table[row{setup, tenureRun}]) == 0 {
			t.Errorf("the table has no row for %q", setup)
		}
	}
}

// readTable returns the cells of the manual.
func readTable(t *testing.T) map[row][]*cell {
	head := "| store | secret in | new secret or user |\n"
	_, text, found := strings.Cut(read(t, "../../docs/guide/stores.md"), head)
	if !found {
		t.Fatalf("the manual has no table with the head %q", head)
	}
	text, _, _ = strings.Cut(strings.ReplaceAll(text, "`", ""), "\n\n")
	table := map[row][]*cell{}
	for _, line := range strings.Split(text, "\n")[1:] {
		columns := strings.Split(strings.Trim(line, "| "), " | ")
		if len(columns) != 3 {
			t.Fatalf("the row %q has %d columns", line, len(columns))
		}
		store, program, _ := strings.Cut(columns[0], ": ")
		r := row{setup{store, columns[1]}, cmp.Or(program, tenureRun)}
		if setups[r.setup] == nil || programs[r.program] == nil {
			t.Fatalf("nothing tests the row %q", line)
		}
		secret, user, _ := strings.Cut(columns[2], "; with a new user: ")
		for i, want := range append([]string{secret, cmp.Or(user, secret)}, r.belowTable()...) {
			if want != none {
				table[r] = append(table[r], &cell{program: r.program, rotation: rotations[i], want: want})
			}
		}
	}
	return table
}
