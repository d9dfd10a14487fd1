//go:build !unix

package crontab

import "io/fs"

// This system has no root user, so it does not matter who can write a crontab.

func otherWriters(string, []source) (warnings, refused []Problem) { return nil, nil }

func foreignEntry(string, string, fs.FileInfo) string { return "" }
