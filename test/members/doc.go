// Package members has two tables for every kind of member: situations and settings. They run in virtual time, and use only exported names.
//
//	go test -v ./test/members                                   prints the tables
//	go test ./test/members -run TestTable/drain,_emptied/shard  runs one cell
//
// To add a situation, add a row to rows_test.go. It runs for every kind of kinds_test.go. If a kind differs, mend it, or add an
// exception with its reason. Every cell also checks that no two members work at once, and that all members can stop.
//
// Each field of tenure.Options, LeadOptions and CampaignOptions needs a probe in settings_probes_test.go. The probe must see the effect
// with the field, and must miss it without. The reason of an exception is a quotation from the comment of the entry point.
package members
