package main

import (
	"os"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// With this variable, the binary of the tests is a replica.
const replicaVariable = "SERVICE_TEST_REPLICA"

func TestMain(m *testing.M) {
	if os.Getenv(replicaVariable) != "" {
		main()
		return
	}
	os.Exit(testenv.Main(m, 2))
}
