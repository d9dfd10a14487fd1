package compat_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/compat"
	"github.com/tenure-go/tenure/store/memstore"
)

// indexer was written for Doozer's master election.
type indexer struct{ stop context.CancelFunc }

func (i indexer) BecomeMaster() error {
	fmt.Println("this process is the master")
	i.stop() // a real program stops on a signal
	return nil
}

func (indexer) BecomeSlave(master string) { fmt.Println("the master is", master) }
func (indexer) ElectionError(err error)   { log.Print(err) }
func (indexer) ElectionFatal(err error)   { log.Print(err) }

func Example() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	st := memstore.New() // a real program opens a store that all replicas reach
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	err = compat.Doozer(m, indexer{stop}).Run(ctx, m, "index", tenure.LeadOptions{})
	if err != nil && !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
	// Output: this process is the master
}
