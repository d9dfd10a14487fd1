package once_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/memstore"
)

// Every replica of a program runs a scheduler with the same tasks.
func Example() {
	st := memstore.New() // a real program opens a store that all replicas reach
	defer st.Close()
	ctx, stop := context.WithCancel(context.Background())
	defer stop()

	s, err := once.NewScheduler(st, once.SchedulerOptions{Grace: time.Minute})
	if err != nil {
		log.Fatal(err)
	}
	err = s.Set([]once.Task{{
		Name:     "report",
		Schedule: once.Every(100 * time.Millisecond),
		Timeout:  time.Minute,
		Work: func(context.Context, once.Run) error {
			fmt.Println("reports")
			stop() // a real program stops on a signal
			return nil
		},
	}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(s.Run(ctx))
	// Output:
	// reports
	// <nil>
}

// A run by hand makes up for a failed one.
func ExampleAgain() {
	st := memstore.New()
	defer st.Close()
	ctx, opts := context.Background(), once.Options{Clock: clock}

	failed, _ := once.Do(ctx, st, "backup", once.Every(time.Hour), func(context.Context, once.Run) error {
		return &once.ExitError{Code: 37, Output: "no space left on device"}
	}, opts)
	fmt.Println(failed.State, failed.ExitCode)

	r, err := once.Again(ctx, st, "backup", failed.At, func(context.Context, once.Run) error { return nil }, opts)
	fmt.Println(r.State, r.At, err)
	// Output:
	// failed 37
	// done 2026-12-21 03:00:00 +0000 UTC <nil>
}
