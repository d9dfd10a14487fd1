package bench

import "path/filepath"

// These tables stand in the guide.
const guideTable, costsTable = "stores", "costs"

// pageOf returns the file that has a table, given the path of benchmarks.md.
func pageOf(manual, name string) string {
	if name == guideTable || name == costsTable {
		return filepath.Join(filepath.Dir(manual), "guide", "stores.md")
	}
	return manual
}
