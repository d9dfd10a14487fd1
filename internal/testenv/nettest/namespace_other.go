//go:build !linux

package nettest

import "errors"

func newNamespace(string) (*namespace, error) { return nil, errors.ErrUnsupported }
