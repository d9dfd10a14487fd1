// Package repo tests the rules of this repository: the directions of imports, and the links, names
// and code on the pages of the manual.
package repo
