// Package operatetest is empty. Tests of released drivers import this path, and "go mod tidy"
// fails without it for a user who upgrades only the root module. Today's tests use
// internal/suites/operatetest.
package operatetest
