package main

import "github.com/tenure-go/tenure/managerlead"

var newManager = managerlead.New // was: ctrl.NewManager
