package guard

import "time"

// StopCommand ends work that is no descendant of a command, such as a container. It has the command's environment, folder and user.
type StopCommand struct {
	Args []string
	// Timeout limits one attempt. The command is killed this long before each deadline that it gets.
	Timeout time.Duration
	// Work identifies the work among all guards of this host.
	Work string
}

// StopResult says how a stop command has ended.
type StopResult string

// The results of a stop command. StopSkipped: another leader on this host has taken over the work.
const (
	NoStop        StopResult = ""
	StopSucceeded StopResult = "succeeded"
	StopSkipped   StopResult = "skipped"
)

// StopFailed begins the Progress.Failure of an attempt that has run.
const StopFailed = "the stop command has failed"

// Progress describes a command that was told to end, and whose work may go on. The zero value says that the stop command begins.
type Progress struct {
	Failure string `json:"failure"` // has no output of a command, and so no secret
	Detail  string `json:"detail"`  // for the log only
}

func (p Progress) String() string {
	if p.Detail == "" {
		return p.Failure
	}
	return p.Failure + " (" + p.Detail + ")"
}
