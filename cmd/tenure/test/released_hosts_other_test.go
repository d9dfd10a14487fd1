//go:build unix && !linux

package test

func (w *world) fillWithHosts() {
	w.t.Fatalf("%s and %s need the host name %s: write the data set on Linux", drainedByOrder, drainedAtStart, dataHost)
}
