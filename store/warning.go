package store

// Warning returns what the people who run a store should know and do, such as upgrade its
// servers. It returns "" if there is nothing. The text may change while the store is open:
// members ask after each heartbeat, so the answer must not wait for a server. A
// driver with a warning has a method of the same name.
func Warning(st Store) string {
	if s, ok := find[interface{ Warning() string }](st); ok {
		return s.Warning()
	}
	return ""
}
