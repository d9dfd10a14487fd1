// Package repo tests the rules of this repository: the directions of imports, that each test is run, and the
// links, names and code on the pages of the manual.
package repo
