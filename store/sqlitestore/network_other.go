//go:build !linux && !darwin

package sqlitestore

func networkSystem(string) string { return "" }
