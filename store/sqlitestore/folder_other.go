//go:build !linux && !darwin

package sqlitestore

import "os"

func lockFolder(string) (unlock func(), ok bool) { return func() {}, true }

func shareFolder(string) (unlock func()) { return func() {} }

func copyOwner(*os.File, os.FileInfo) {}

const noFollow = 0

func foreignHardLink(os.FileInfo, string) bool { return false }

func lockShared(*os.File) bool { return true }

func lockExclusive(*os.File) bool { return false }

func unlockFile(*os.File) {}

func deviceOf(string) string { return "" }
