package crontab

import (
	"errors"
	"regexp"
	"strings"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellwords"
)

// cutInput applies cron's rule for %: the first one separates the command from its standard input, and later ones become newlines in that
// input. \% is a literal percent sign.
func cutInput(text string) (command, input string, found bool) {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			if text[i] != '%' {
				b.WriteByte(c)
			}
			b.WriteByte(text[i])
		case c == '%' && !found:
			command, found = b.String(), true
			b.Reset()
		case c == '%':
			b.WriteByte('\n')
		default:
			b.WriteByte(c)
		}
	}
	if !found {
		return b.String(), "", false
	}
	input = b.String()
	if input != "" && !strings.HasSuffix(input, "\n") {
		input += "\n"
	}
	return command, input, true
}

var (
	onceCall = lazyRegexp(`(?i)(?:^|[\s/;&|("'${])tenure["'}]*\s+(?:--json\s+|--store[=\s]+\S+\s+)*once\s+(\w[\w.-]*)?`)
	// lateSettings matches a "# tenure:" comment that was put at the end of a job's line instead of above it.
	lateSettings = regexp.MustCompile(`(?i)\s#+\s*tenure(\s*:|\s+(\S+\s+)?--\w)`)
	// percentInWord matches a command that cutInput has cut in the middle of "date +%F" or of a URL.
	percentInWord = regexp.MustCompile(`(\s\+\S*|://\S*)$`)
)

// commands separates each job's command from its standard input, and rejects commands that cannot work.
func (p *parser) commands() {
	p.keep(func(j *Job) error {
		continued := (len(j.Command)-len(strings.TrimRight(j.Command, `\`)))%2 == 1
		command, input, cut := cutInput(j.Command)
		_, open := shellwords.Split(command)
		// In supercronic and BusyBox, % is not special. Treat it as a literal if the schedule is in supercronic's format, or if cron's rule
		// would cut the command in the middle of a word, which could only fail.
		if supercronic := strings.Count(j.When, " ") > 4; cut && (supercronic || open || percentInWord.MatchString(command)) {
			command, input = strings.ReplaceAll(j.Command, `\%`, "%"), ""
			if !supercronic {
				p.warn(j.Line, `%% is read as a percent sign here, but Debian's cron would end the command at it; write \%% to mean the same in both`)
			}
		}
		if strings.Contains(command, `\\`) {
			p.warn(j.Line, `the shell gets \\ unchanged here, as from cronie, but Debian's cron would turn it into \; `+
				`if the line comes from Debian, write \ instead, and otherwise move the command into a script`)
		}
		j.Command, j.Input = command, input
		commands, _ := shellwords.Split(j.Command)
		if lateSettings.MatchString(command + " " + input) {
			p.warn(j.Line, `"# tenure:" at the end of a line has no effect; put it on a line of its own above the job. `+
				`A new name makes a new job, so if the job already exists, use the name that "tenure jobs" shows, without the prefix from --name`)
		}
		call := onceCall().FindStringSubmatch(j.Command)
		switch {
		case continued:
			return errors.New(`the line ends with \, but a crontab cannot continue a line; write the job on one line`)
		case len(commands) == 0:
			return errors.New("the line has no command")
		case j.Command[0] == '-':
			return errors.New("the command begins with a dash; remove cron's options, such as -n or -q")
		case call != nil && call[1] == "":
			call[1] = "NAME"
			fallthrough
		case call != nil:
			return errors.New(`tenure cron already runs each job once; replace "tenure once ... -- CMD" with CMD, and write "# tenure: ` +
				call[1] + `" and the options above the line. It stays the same job`)
		}
		return nil
	})
}
