package jobrecord

import "strings"

// StopTag is the prefix of the error of a run that an operator stopped. It is part of the stored format.
const StopTag = "stopped by "

// IsStopped reports whether an operator stopped the run whose record has these marks and this error text.
func (m Marks) IsStopped(text string) bool { return m.Final && strings.HasPrefix(text, StopTag) }

// StoppedAfter returns the error text for a stopped run. It combines the text of the stop order with the last try's own error, which may be
// empty.
func StoppedAfter(order, own string) string {
	if own == "" {
		return order
	}
	return order + "; its last try: " + own
}
