package registertest_test

import (
	"context"
	"fmt"

	"github.com/tenure-go/tenure/store/regstore"
	"github.com/tenure-go/tenure/store/regstore/registertest"
)

// In the test of a driver, open connects to the server, and each case is a subtest.
func Example() {
	registers := regstore.NewMemory()
	open := func(context.Context) (regstore.Registers, error) { return registers, nil }

	failed := 0
	for _, c := range registertest.Cases() {
		if err := c.Run(context.Background(), open); err != nil {
			fmt.Println(c.Name, err)
			failed++
		}
	}
	fmt.Println("failed cases:", failed)
	// Output: failed cases: 0
}
