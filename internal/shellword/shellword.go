// Package shellword quotes the words of commands that users paste into a shell.
package shellword

import "strings"

// plain are the characters that have no meaning within a word, in the POSIX shell (XCU 2.2), bash, zsh and fish.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,=@%+"

// Join returns a line that a shell splits into these words. Only words that need quotes get them.
func Join(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = word
		if word == "" || strings.Trim(word, plain) != "" {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// File returns the path of a file or folder as one word that no command takes for a flag.
func File(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return Join(path)
}
