//go:build !unix

package testenv

import "os"

// Other systems have no such signals: os.Process.Signal returns an error.
var (
	sigStop = os.Interrupt
	sigCont = os.Interrupt
)
