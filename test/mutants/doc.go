// Package mutants removes each guard of safety from the source, one at a time, and expects a quick test to fail.
//
//	guard                                     its mutant
//	a call that returns a store.Cond          the store ignores the condition
//	a call of Held, alive or Ahead            true
//	== or != on a token                       as if both sides were equal
//	a token or a deadline compared by order   two mutants: true, and false
//
// Tokens and deadlines are found by their names, so a new guard needs no entry. An ignored condition keeps its text: only its effect can
// fail a test. A survivor needs a test that shows the harm, or an entry in redundant.txt.
//
//	make mutants                                 # all
//	make mutants ONLY=once/call_run_result.go    # those of a file; "tenure" is the root, and ":LINE" may follow
//	make mutants ONLY=shard FLAGS='-by Frozen'   # only these tests judge
package mutants
