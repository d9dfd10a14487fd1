// Package clientgotiming converts the durations of client-go's leader election into Tenure's, so that a program that migrates to Tenure
// still survives the same API server outages.
//
// After a renewal, client-go waits for RetryPeriod, and then retries for RenewDeadline. So at best its leader survives an outage as long as
// their sum, even if its Lease has expired by then. Tenure is stricter: it counts from when the last successful renewal was sent, and stops
// before its lease expires. To survive an outage of that length whenever it starts, Tenure needs more frequent renewals or a longer lease.
package clientgotiming

import "time"

const (
	// drift and longestMargin mirror tenure.DefaultDrift and the largest late.ShortMargin.
	drift         = 0.01
	longestMargin = time.Second
	// The constant requests is the time allowed for the first renewal after an outage.
	requests = 100 * time.Millisecond
	// shortestHeartbeat is the minimum of tenure.Options.Heartbeat.
	shortestHeartbeat = 10 * time.Millisecond
)

// Heartbeat returns the longest renewal interval with which a lease of this length survives the outage, within these bounds:
//
//   - It is at most the retry period or one second, whichever is longer.
//   - To limit load on the API server, it is at least a quarter of the retry period, and at least the shorter of the retry period and one
//     second.
//
// If the lower bound is too long to survive the outage, [TTL] returns more than lease.
func Heartbeat(outage, lease, retry time.Duration) time.Duration {
	trust := lease - time.Duration(float64(lease)*drift) - min(lease/10, longestMargin)
	fits := (trust - outage - requests) * 4 / 5 // the formula of Trust, solved for heartbeat
	most := max(retry, min(time.Second, lease/3))
	least := max(retry/4, min(retry, time.Second), shortestHeartbeat)
	return max(min(fits.Truncate(time.Millisecond), most), least)
}

// Pause returns the delay before a failed renewal is retried. It matches the delay that a tenure.Member uses.
func Pause(heartbeat time.Duration) time.Duration { return heartbeat / 4 }

// Trust returns how long a leader must keep leading after one successful renewal to survive the outage. In the worst case, the outage
// starts just before the next renewal, and ends just after a failed retry.
func Trust(outage, heartbeat time.Duration) time.Duration {
	return heartbeat + outage + Pause(heartbeat) + requests
}

// TTL returns the shortest lease that survives the outage and still leaves the work time to stop.
func TTL(outage, heartbeat time.Duration) time.Duration {
	trust := float64(Trust(outage, heartbeat))
	return time.Duration(min((trust+float64(longestMargin))/(1-drift), trust/(0.9-drift))).Round(time.Millisecond)
}
