package lab

import (
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/live"
)

func outputLine(l api.LogLine) live.Line {
	if l.Cut {
		l.Text += " (cut)"
	}
	return live.Line{Time: l.Time.Local(), Path: l.Path, Source: l.Op, Text: l.Text, Bad: l.Stream == "err"}
}

func agentLine(l api.AgentLine) live.Line {
	line := parseAgentLine(l.Path, l.Text)
	if !l.Time.IsZero() {
		line.Time = l.Time.Local()
	}
	return line
}

// parseAgentLine converts a line of an agent's log, of the form time=... level=... msg=..., into a line that begins
// with the message. A line about an instance is attributed to that instance. Any other text stays unchanged.
func parseAgentLine(machine, text string) live.Line {
	l := live.Line{Time: time.Now(), Path: machine, Source: live.AgentSource, Text: text}

	if !strings.HasPrefix(text, "time=") {
		return l
	}

	message := ""
	rest := ""
	for text != "" {
		var name, value string
		name, value, text = cutField(text)
		if name == "" {
			return l // the text only looks like a structured line
		}

		plain, err := strconv.Unquote(value)
		if err != nil {
			plain = value
		}

		switch name {
		case "time":
			if at, err := time.Parse(time.RFC3339, value); err == nil {
				l.Time = at.Local()
			}
		case "level":
			l.Bad = value == "WARN" || value == "ERROR"
		case "msg":
			message = plain
		case "app": // the view shows only one application
		case "instance":
			if strings.HasPrefix(plain, machine) {
				l.Path = plain
			}
		default:
			rest += "  " + name + "=" + value
		}
	}

	l.Text = message + rest
	return l
}

// cutField cuts the first name=value pair off a text. A value with spaces is in quotes. The name is "" if the text does
// not begin with a pair.
func cutField(text string) (name, value, rest string) {
	name, after, found := strings.Cut(text, "=")
	if !found || strings.Contains(name, " ") {
		return "", "", ""
	}

	if quoted, err := strconv.QuotedPrefix(after); err == nil {
		return name, quoted, strings.TrimPrefix(after[len(quoted):], " ")
	}

	value, rest, _ = strings.Cut(after, " ")
	return name, value, rest
}
