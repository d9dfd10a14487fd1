package jobrecord

import "strings"

// Paused is the prefix of the stored cause when a scheduled time was missed only because the job was paused.
const Paused = "the job was paused"

// DoubtTag is the prefix of the error of a try that counts as lost because the store may have lost its record.
const DoubtTag = "the store lost data or failed over"

// IsInDoubt reports whether the store may have lost the result of the try whose record has these marks and this error text.
func (m Marks) IsInDoubt(text string) bool { return m.Doubt != 0 && strings.HasPrefix(text, DoubtTag) }
