package crontab

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// lines decodes a UTF-8 or UTF-16 file and returns its lines, without line endings.
func lines(data []byte) ([]string, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("the file has more than %d bytes, the limit for a crontab; move long commands into scripts", MaxSize)
	}
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return nil, fmt.Errorf("cannot decode the file: %w; save it as UTF-8 text", err)
	}
	text := string(decoded)
	// UTF-16 with an odd length was cut off, or had bytes appended. Decoding it would change a command or swallow a line.
	if strings.Contains(text, "\x00") || len(data)%2 != 0 && slices.Contains(data, 0) {
		return nil, errors.New("the file has NUL bytes; save it as UTF-8 text")
	}
	all := strings.Split(strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for i, line := range all {
		all[i] = strings.TrimLeft(line, "\ufeff") // concatenated files can have a byte order mark on any line
	}
	return all, nil
}
