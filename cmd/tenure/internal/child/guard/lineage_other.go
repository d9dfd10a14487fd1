//go:build unix && !linux

package guard

import "syscall"

// This system has no subreapers, so the guard can reach only a command's own process group.

func indexChildren(int) childIndex                           { return nil }
func descendantsOf([]int) []descendant                       { return nil }
func firstHidden([]descendant) int                           { return 0 }
func firstForeign([]descendant) int                          { return 0 }
func lineageOf([]descendant) lineage                         { return nil }
func groupsOf([]int, int) []int                              { return nil }
func (lineage) among(childIndex) []int                       { return nil }
func (lineage) claim([]descendant) bool                      { return false }
func (*killer) pass(lineage, func() []int)                   {}
func (lineage) collect()                                     {}
func waitingState([]descendant) string                       { return "" }
func isLogger(int) bool                                      { return false }
func workersAmong([]descendant, syscall.Signal) map[int]bool { return nil }
func isHelper(int) bool                                      { return false }
func isDaemon(int, int) bool                                 { return false }
func markChildren(uint64) (undo func())                      { return func() {} }
func markOf(int) uint64                                      { return 0 }
func trackBystanders()                                       {}
func noteBystanders(*Pool)                                   {}
func unexplainedChildren() []int                             { return nil }
