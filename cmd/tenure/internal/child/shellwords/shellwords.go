// Package shellwords splits a shell command line into words, so that Tenure can tell which programs it runs.
package shellwords

import "strings"

// Split splits a shell command line into simple commands, and each of those into unquoted words. It expands nothing: $(...) and `...`
// remain part of their word. The result open is true if the text ends inside quotes or a substitution.
func Split(text string) (commands [][]string, open bool) {
	var s splitter
	for i := 0; i < len(text); i++ {
		c, previous, closer := text[i], byte(0), s.innermostCloser()
		if i > 0 {
			previous = text[i-1]
		}
		quoted := closer != 0 // inside quotes or a substitution
		switch {
		case quoted && c == closer:
			s.closers = s.closers[:len(s.closers)-1]
		case closer == '\'':
			s.word = append(s.word, c)
		case strings.HasPrefix(text[i:], "\\\n"): // a continued line
			i++
		case c == '\\' && i+1 < len(text):
			i++
			s.word, s.inWord = append(s.word, text[i]), true
		case opensNesting(c, previous, closer):
			s.nest(c)
		case quoted:
			s.word = append(s.word, c)
		case c == '#' && !s.inWord:
			comment, _, _ := strings.Cut(text[i+1:], "\n")
			i += len(comment)
		case c == '\n':
			s.endCommand()
		case c == ' ', c == '\t':
			s.endWord()
		case strings.IndexByte(";&|()", c) >= 0 && previous != '>': // >& and >| are redirections
			s.endCommand()
		default:
			s.word, s.inWord = append(s.word, c), true
		}
	}
	s.endCommand()
	return s.commands, len(s.closers) > 0
}

// opensNesting reports whether c opens a quoted string or a substitution. closer is the character that would close the enclosing one, or 0.
func opensNesting(c, previous, closer byte) bool {
	switch c {
	case '(':
		return previous == '$' || closer == ')'
	case '{':
		return previous == '$'
	case '\'':
		return closer != '"'
	}
	return c == '"' || c == '`'
}

// splitter is the state of Split.
type splitter struct {
	commands [][]string
	words    []string
	word     []byte
	inWord   bool   // a word has started, even if it is just ""
	closers  []byte // stack of closing characters for the open quotes and substitutions
}

func (s *splitter) innermostCloser() byte {
	if len(s.closers) == 0 {
		return 0
	}
	return s.closers[len(s.closers)-1]
}

// nest opens a quoted string or a substitution. The opening character is kept in the word only for a substitution.
func (s *splitter) nest(opener byte) {
	switch opener {
	case '(':
		s.closers, s.word = append(s.closers, ')'), append(s.word, opener)
	case '{':
		s.closers, s.word = append(s.closers, '}'), append(s.word, opener)
	case '`':
		s.closers, s.word, s.inWord = append(s.closers, opener), append(s.word, opener), true
	default:
		s.closers, s.inWord = append(s.closers, opener), true
	}
}

func (s *splitter) endWord() {
	if s.inWord {
		s.words = append(s.words, string(s.word))
	}
	s.word, s.inWord = nil, false
}

func (s *splitter) endCommand() {
	s.endWord()
	if s.words != nil {
		s.commands = append(s.commands, s.words)
	}
	s.words = nil
}
