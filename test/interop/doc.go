// Package interop tests Tenure together with other packages, as docs/coming-from describes. It also
// checks on these packages what the pages say of them. It has only tests.
//
// "make ordinary" lets outages, a rollout and a kill happen to the recipes and to their originals, and writes the table in
// test/bench/README.md. It fails if a recipe does more harm, unless ordinary_judge_test.go names the promise that costs that harm.
package interop
