// Package docs has the manual of Tenure, and the Examples that its pages quote. The tests of
// test/repo compare the pages with the code.
package docs
