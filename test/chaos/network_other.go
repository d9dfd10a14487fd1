//go:build unix && !linux

package main

import "errors"

func enter() (int, error) { return 0, errors.New("network namespaces are Linux's") }
