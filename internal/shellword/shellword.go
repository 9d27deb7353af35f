// Package shellword quotes the words of commands that users paste into a shell.
package shellword

import "strings"

// safeChars lists the characters that have no special meaning within a word in the POSIX shell (XCU 2.2), bash, zsh and
// fish.
const safeChars = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,=@%+"

// Join returns a line that a shell splits into these words. Only words that need quotes get them.
func Join(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = word
		if word == "" || strings.Trim(word, safeChars) != "" {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}

	return strings.Join(quoted, " ")
}

// File quotes the path of a file or folder as one word that no command can mistake for a flag.
func File(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return Join(path)
}

// octalEscaper escapes the characters that shells treat differently between single quotes. There, tcsh reads line
// breaks and ! differently from sh, and fish reads \ differently.
var octalEscaper = strings.NewReplacer("\n", `\0012`, "!", `\0041`, `\`, `\0134`, "'", `\0047`)

// Remote returns a command for an SSH server, which the login shell of any account splits into these words.
func Remote(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}

	line := strings.Join(quoted, " ")

	if !strings.ContainsAny(strings.Join(words, ""), "\n!\\") {
		return line
	}

	return `exec sh -c 'eval "exec $(printf %b "$0")"' '` + octalEscaper.Replace(line) + "'"
}
