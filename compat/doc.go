// Package compat lets a program move to Tenure from the leader election of Doozer or HoraeMeta, and keep
// its callbacks. docs/coming-from has a page for each system.
//
//	err := compat.Doozer(m, receiver).Run(ctx, m, "jobs", tenure.LeadOptions{})
package compat
