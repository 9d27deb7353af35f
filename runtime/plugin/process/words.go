package process

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin"
)

// exitResult converts the error of Wait to the result of a program that has exited (PL-34).
func (c *Command) exitResult(err error) plugin.Result {
	if err == nil {
		return plugin.Result{}
	}

	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return plugin.Fail(i18n.Textf("wait for %s: %v", c.Path, err))
	}

	if name, number, killed := fatalSignal(exit.ProcessState); killed {
		return plugin.Result{ExitCode: 128 + number}.Because(i18n.Textf("killed by %s", name))
	}

	code := exit.ExitCode()
	text := i18n.Textf("exit code %d", code)

	// With CRLF, "#!/usr/bin/env bash" starts env, which then searches a program whose name ends with CR.
	if line := readShebang(c.Path); (code == 126 || code == 127) && strings.HasSuffix(line, "\r") {
		text = i18n.Textf("%s: %s", text, crlfAdvice(c.Path, line))
	}

	return plugin.Result{ExitCode: code}.Because(text)
}

// explainStartError returns why a program could not be started, and how to fix it (PL-34).
func (c *Command) explainStartError(err error) i18n.Text {
	name := filepath.Base(c.Path)
	line := readShebang(c.Path)
	switch {
	case strings.HasSuffix(line, "\r") && errors.Is(err, fs.ErrNotExist):
		return i18n.Textf("interpreter not found: %s", crlfAdvice(c.Path, line))
	case isMissing(c.Dir):
		return i18n.Textf("start %s: the working directory %s does not exist", name, c.Dir)
	case errors.Is(err, fs.ErrNotExist) && line != "":
		return i18n.Textf("interpreter not found: %s, from the first line of %s, is not installed on this machine; "+
			"install it or use another one", shebangInterpreter(line), name)
	case errors.Is(err, fs.ErrNotExist) && isMissing(c.Path):
		return i18n.Textf("start %s: the file does not exist", c.Path)
	case errors.Is(err, fs.ErrNotExist):
		return i18n.Textf("start %s: its program loader is not installed on this machine, "+
			"because it was built for another system", name)
	case isExecFormatError(err):
		return i18n.Textf("start %s: it is not a program for this machine, and its first line names no interpreter; "+
			"begin it with a line such as #!/bin/bash", name)
	case errors.Is(err, fs.ErrPermission):
		return i18n.Textf("start %s: permission denied; the file or its interpreter is not executable, "+
			"its disk is mounted with noexec, or the user may not read it", name)
	case isArgListTooLong(err):
		return i18n.Textf("start %s: arguments and environment exceed the limit of the system", name)
	}

	return i18n.Textf("start %s: %v", name, err)
}

// crlfAdvice returns the message for a script whose first line ends with CRLF.
func crlfAdvice(path, line string) i18n.Text {
	return i18n.Textf("the first line of %s ends with CRLF, so the system looks for %q; "+
		"save the file with LF line ends", filepath.Base(path), shebangInterpreter(line))
}

// readShebang returns the first line of a script without "#!" and the line feed, or "" if the script has no such line.
func readShebang(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()

	start, _ := io.ReadAll(io.LimitReader(f, 512)) // an error only means less explanation
	line, found := bytes.CutPrefix(start, []byte("#!"))
	if !found {
		return ""
	}

	line, _, _ = bytes.Cut(line, []byte("\n"))
	return string(line)
}

// shebangInterpreter returns the program in a shebang line up to a space, including a wrong CR. For "/usr/bin/env
// bash\r" it returns "bash\r".
func shebangInterpreter(line string) string {
	words := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' })
	if len(words) == 0 {
		return ""
	}
	if filepath.Base(words[0]) == "env" && len(words) > 1 {
		return words[len(words)-1]
	}

	return words[0]
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return path != "" && errors.Is(err, fs.ErrNotExist)
}

// sortSecrets returns the secrets and their lines without duplicates, the longest first. Lines of less than four bytes
// are left out, because they would mask too much text.
func sortSecrets(secrets []string) []string {
	var list []string
	for _, s := range secrets {
		if s != "" {
			list = append(list, s)
		}

		for line := range strings.Lines(s) {
			line = strings.TrimRight(line, "\r\n")
			if line != s && len(line) >= 4 {
				list = append(list, line)
			}
		}
	}

	slices.SortFunc(list, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a, b)) })
	return slices.Compact(list)
}
