package repoint

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
)

// marker ends the lines of the hosts file that the agent has written.
const marker = "\t# a ready replica, listed by roboconf\n"

// writeHosts replaces the agent's lines in a hosts file.
//
// The engine mounts that file, so it cannot be replaced. It is overwritten with one write, and never gets shorter, so
// that a reader does not find half of an earlier line.
func writeHosts(file string, book addressBook) error {
	before, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	text := hostsText(string(before), book)
	if strings.TrimRight(text, "\n") == strings.TrimRight(string(before), "\n") {
		return nil
	}

	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	_, err = f.WriteString(text + strings.Repeat("\n", max(0, len(before)-len(text))))
	return errors.Join(err, f.Close())
}

// hostsText returns the lines of a hosts file that others have written, followed by those for the book.
func hostsText(before string, book addressBook) string {
	var text strings.Builder

	for line := range strings.Lines(before) {
		if !strings.HasSuffix(line, marker) && line != "\n" {
			text.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}

	for _, name := range slices.Sorted(maps.Keys(book)) {
		for _, address := range book[name] {
			text.WriteString(address + "\t" + name + marker)
		}
	}

	return text.String()
}
