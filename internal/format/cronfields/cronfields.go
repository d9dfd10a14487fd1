// Package cronfields parses the fields of a cron schedule. Package once and the crontab parser share it.
//
// A schedule with five fields follows Debian's cron. As in supercronic, a sixth field is the year, and a schedule with seven fields also
// begins with the seconds. In the day field, L means the last day of the month.
package cronfields

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ErrNoDay is the error for a schedule that can never match, such as "0 0 31 2 *" (February 31).
var ErrNoDay = errors.New("names a day that does not exist")

// LastDay is the value of L in the day field. It stands for the last day of each month.
const LastDay = 0

// Field is one field of a schedule.
type Field struct {
	name     string
	min, max int
	names    []string // names of the values; names[0] stands for min
}

// The fields of a schedule.
var (
	Second  = &Field{"second", 0, 59, nil}
	Minute  = &Field{"minute", 0, 59, nil}
	Hour    = &Field{"hour", 0, 23, nil}
	Day     = &Field{"day", 1, 31, nil}
	Month   = &Field{"month", 1, 12, strings.Fields("january february march april may june july august september october november december")}
	Weekday = &Field{"weekday", 0, 7, strings.Fields("sunday monday tuesday wednesday thursday friday saturday")}
	Year    = &Field{"year", 1970, 2099, nil}
)

// Layout returns the fields of a schedule with count fields. count must be 5, 6 or 7.
func Layout(count int) []*Field {
	all := []*Field{Second, Minute, Hour, Day, Month, Weekday, Year}
	if count == len(all) {
		return all
	}
	return all[1 : 1+count]
}

// Values returns the sorted values that text selects. text must be one of the fields that Normalize returned.
func (f *Field) Values(text string) (values []int, err error) {
	for part := range strings.SplitSeq(text, ",") {
		low, high, step, err := f.parse(part)
		if err != nil {
			return nil, err
		}
		for i := low; i <= high; i += step {
			values = append(values, i)
		}
	}
	slices.Sort(values)
	return slices.Compact(values), nil
}

// parse reads N, N-M, N-M/STEP, * or */STEP, and L in the day field.
func (f *Field) parse(text string) (low, high, step int, err error) {
	if f == Day && text == "L" {
		return LastDay, LastDay, 1, nil
	}
	values, by, stepped := strings.Cut(text, "/")
	from, to, ranged := strings.Cut(values, "-")
	low, high, step = f.min, f.max, 1
	if values != "*" {
		low, err = f.value(from)
		high = low
		if ranged && err == nil {
			high, err = f.value(to)
		}
	}
	if stepped && err == nil {
		step, err = strconv.Atoi(by)
	}
	switch hasL := strings.ContainsAny(text, "Ll"); {
	case hasL && f == Day:
		err = fmt.Errorf("day %q: L (the last day of the month) must stand alone or in a list, as in 15,L; "+
			"for another day near the end of the month, use 22-31 and let the command check the date", text)
	case hasL && f == Weekday:
		err = fmt.Errorf("weekday %q: L is supported only in the day field, as the last day of the month; "+
			"for the last Friday, use fri and let the command check the date", text)
	case err != nil:
		err = fmt.Errorf("%s %q: want a number from %d to %d, *, 1-5, 1,3,5 or */5", f.name, text, f.min, f.max)
	case step < 1:
		err = fmt.Errorf("%s %q: the step must be at least 1", f.name, text)
	case low > high:
		err = fmt.Errorf("%s %q: %d comes after %d; write two ranges", f.name, text, low, high)
	case stepped && !ranged && values != "*":
		err = fmt.Errorf("%s %q: cron ignores a step after a single number; write %d-%d/%s", f.name, text, low, f.max, by)
	}
	return low, high, min(step, f.max+1), err
}

func (f *Field) value(text string) (int, error) {
	lower := strings.ToLower(text)
	if i := slices.IndexFunc(f.names, func(name string) bool { return lower == name || lower == name[:3] }); i >= 0 {
		return f.min + i, nil
	}
	n, err := strconv.Atoi(text)
	if err == nil && (n < f.min || n > f.max || text[0] == '+' || text[0] == '-') {
		err = strconv.ErrRange
	}
	return n, err
}

// last returns the field's highest distinct value. For weekdays that is 6, because 7 is another way to write Sunday.
func (f *Field) last() int {
	if f == Weekday {
		return 6
	}
	return f.max
}

var word = regexp.MustCompile(`[A-Za-z]{4,}`)

// Normalize rewrites five to seven fields in the syntax of Debian's cron, which every release of Tenure can parse. Only L has no equivalent
// there. The result has five fields, or seven if the schedule specifies seconds or years.
func Normalize(fields []string) []string {
	fields = slices.Clone(fields)
	for i, f := range Layout(len(fields)) {
		parts := strings.Split(fields[i], ",")
		for k, part := range parts {
			parts[k] = f.normalize(part, len(fields) > 5)
		}
		fields[i] = strings.Join(parts, ",")
	}
	switch len(fields) {
	case 5:
		return fields
	case 6:
		fields = slices.Insert(fields, 0, "0")
	}
	// Supercronic treats */2 as a restriction, and runs a job if either the day or the weekday matches. Debian's cron requires both to
	// match if either field begins with "*". Spell out the range to keep supercronic's meaning.
	if day, weekday := &fields[3], &fields[5]; *day != "*" && *weekday != "*" {
		*day, *weekday = strings.ReplaceAll(*day, "*", "1-31"), strings.ReplaceAll(*weekday, "*", "0-6")
	}
	if (fields[0] == "0" || fields[0] == "00") && fields[6] == "*" {
		return fields[1:6]
	}
	return fields
}

func (f *Field) normalize(part string, supercronic bool) string {
	if part == "?" {
		return "*"
	}
	if f == Day && part == "l" {
		return "L"
	}
	part = word.ReplaceAllStringFunc(part, func(name string) string {
		if _, err := f.value(name); err == nil {
			return name[:3]
		}
		return name
	})
	values, _, stepped := strings.Cut(part, "/")
	from, to, ranged := strings.Cut(values, "-")
	low, badLow := f.value(from)
	high, badHigh := f.value(to)
	switch step := part[len(values):]; {
	case badLow != nil:
	case f == Weekday && badHigh == nil && high == 0 && low > 0: // in sat-sun, Sunday must be 7 instead of 0
		return from + "-7" + step
	case supercronic && stepped && !ranged:
		return fmt.Sprintf("%s-%d%s", from, max(low, f.last()), step)
	}
	return part
}

// Pick resolves the random ranges in five to seven fields. It replaces LOW~HIGH with one value, and LOW~HIGH/STEP with a range that starts
// at a random offset. The choice depends only on the seed and the position. It must never change between releases, or a job would run twice
// during an upgrade.
func Pick(fields []string, seed string) ([]string, error) {
	fields = slices.Clone(fields)
	for i, f := range Layout(len(fields)) {
		parts := strings.Split(fields[i], ",")
		for k, part := range parts {
			values, _, stepped := strings.Cut(part, "/")
			from, to, random := strings.Cut(values, "~")
			if !random {
				continue
			}
			end := f.last()
			if f == Day && from == "" && !stepped {
				end = 28 // choose a day that exists in every month
			}
			low, high, step, err := f.parse(cmp.Or(from, strconv.Itoa(f.min)) + "-" + cmp.Or(to, strconv.Itoa(end)) + part[len(values):])
			if err != nil {
				return nil, fmt.Errorf("%s %q: want ~, or LOW~HIGH with ascending numbers from %d to %d", f.name, part, f.min, f.max)
			}
			sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%d", seed, f.name, k))
			n := int(binary.BigEndian.Uint32(sum[:]) >> 1)
			parts[k] = strconv.Itoa(low + n%(high-low+1))
			if stepped {
				parts[k] = fmt.Sprintf("%d-%d/%d", low+n%min(step, high-low+1), high, step)
			}
		}
		fields[i] = strings.Join(parts, ",")
	}
	return fields, nil
}

// CheckSix returns an error unless the last of six fields is a year. Many cron libraries read six fields as beginning with the seconds, so
// any other six-field schedule is ambiguous.
func CheckSix(fields []string) error {
	if _, err := Year.value(fields[5][:min(4, len(fields[5]))]); err == nil {
		return nil
	}
	text := strings.Join(fields, " ")
	return fmt.Errorf("%q has 6 fields, but does not end with a year: want the five crontab fields (minute hour day month weekday), "+
		"or seven with seconds first and the year last", text)
}
