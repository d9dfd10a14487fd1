// Package adoption adds Tenure to programs with old dependencies, as their authors would, and builds the manual's programs in new
// modules. It is tests only: "make round ONLY=versions" runs them.
//
// Each folder of testdata is a program: main.go is what it had, and tenure.go what it gains.
package adoption
