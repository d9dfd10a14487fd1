package regstore_test

import (
	"context"
	"fmt"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/regstore"
)

// A driver passes its own Registers in the place of NewMemory.
func Example() {
	ctx := context.Background()
	st := regstore.New(regstore.NewMemory(), regstore.Options{Name: "example"})
	defer st.Close()

	err := tenure.Lead(ctx, st, "billing", func(_ context.Context, t tenure.Term) error {
		fmt.Println("leading:", t.Held())
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: leading: true
}
