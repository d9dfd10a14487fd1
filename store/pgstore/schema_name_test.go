//go:build unix

package pgstore

import "testing"

// The schema's name is part of texts with several statements, so a wrongly quoted name could add its own.
func TestSchemaNameWithABackslashStaysText(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	for _, conforming := range []string{"on", "off"} {
		url, opts := url+"&standard_conforming_strings="+conforming, Options{Schema: conforming + `\'); SELECT 1/0 --\`}
		for range 2 { // the second handle finds the tables
			put(t, open(t, url, opts), "k")
		}
	}
}
