package probe

import (
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/syntax"
)

// parseContent parses the content of a section into its measure. If the handler does not accept the content, it adds a
// finding and returns false. The other parse methods of File work in the same way.
func (f *File) parseContent(s *Section) bool {
	if s.Gauge && slices.Contains([]string{"file", "nagios", "docker"}, s.Handler.Text) {
		return f.reportInvalidContent(s.Handler,
			diag.Say("%s measures no number; write EVENT instead of VALUE", s.Handler.Text))
	}

	switch s.Handler.Text {
	case "file":
		if !f.parseFileContent(s) {
			return false
		}
		f.checkFileName(s.Measure.Source, s.Content[0])
		return true

	case "rest":
		return f.parseRestContent(s)

	case "nagios":
		return f.parseNagiosContent(s)

	case "docker":
		if len(s.Content) > 0 && !f.requireOneLine(s, "") {
			return false
		}

		if len(s.Content) == 1 {
			s.Measure.Source = s.Content[0].Text
		}

		setCondition(&s.Measure, Condition{Name: measure.Running, Comparison: isFalsy}, 0)
		return true
	}

	return f.parseExtensionContent(s)
}

// cutWordsPrefix removes words from the start of a text, in any letter case.
func cutWordsPrefix(text, words string) (rest string, ok bool) {
	rest = text
	for word := range strings.FieldsSeq(words) {
		rest = strings.TrimLeft(rest, " \t")
		if !hasPrefixFold(rest, word) || (len(rest) > len(word) && !isBlank(rest[len(word)])) {
			return text, false
		}
		rest = rest[len(word):]
	}

	return strings.TrimSpace(rest), true
}

// parseFileContent parses the content of the handler file, which is one line with a path, optionally after an
// instruction (PRB-20).
func (f *File) parseFileContent(s *Section) bool {
	if !f.requireOneLine(s, "/tmp/flag") {
		return false
	}

	only := s.Content[0]
	s.Measure.Source = only.Text
	setCondition(&s.Measure, Condition{Name: measure.Exists}, 0)

	if name, ok := cutWordsPrefix(only.Text, "delete if exists"); ok {
		if name == "" {
			return f.reportInvalidContent(only, diag.Say("a path must follow %s", only.Text))
		}

		if isOutsideAllowedDirs(name) {
			at := only
			if at.Span.Len() == len(at.Text) { // otherwise the line contains a parameter
				at.Span.Start = at.Span.End - len(name)
			}
			f.report(diag.XProbeDeleteOutside, at, diag.Detail{Kind: diag.KindFile, Text: name})
		}

		s.Measure.Source = name
		s.Measure.Delete = true
		return true
	}

	if name, ok := cutWordsPrefix(only.Text, "notify if not exists"); ok {
		s.Measure.Source = name
		s.Measure.Comparison = isFalsy
		return name != "" || f.reportInvalidContent(only, diag.Say("a path must follow %s", only.Text))
	}

	return true
}

// isOutsideAllowedDirs reports whether a path leads out of the directory of the instance and of the temporary
// directory.
func isOutsideAllowedDirs(name string) bool {
	if rest, ok := strings.CutPrefix(name, "%TMP%"); ok {
		name = "/tmp" + rest
	}

	clean := path.Clean(name)
	if path.IsAbs(clean) {
		return !strings.HasPrefix(clean, "/tmp/") && !strings.HasPrefix(clean, "/var/tmp/")
	}

	return clean == "." || clean == ".." || strings.HasPrefix(clean, "../")
}

// parseCheckLine parses Check SOURCE THAT CONDITION, the only line of a section, into its measure.
func (f *File) parseCheckLine(s *Section) bool {
	if !f.requireOneLine(s, "Check SOURCE THAT CONDITION") {
		return false
	}

	line := s.Content[0]
	text, ok := cutWordsPrefix(line.Text, "check")
	if !ok {
		first, _ := cutFirstWord(text)
		return f.reportInvalidContent(f.locateInLine(line, first),
			diag.Say(`the line begins with "%s" instead of Check`, first))
	}

	for at := 0; at < len(text); {
		word, rest := cutFirstWord(text[at:])
		if of := strings.TrimSpace(text[:at]); of != "" && strings.EqualFold(word, "that") {
			c, every, complete := parseCondition(s.Handler.Text, rest)
			s.Measure.Source = of
			setCondition(&s.Measure, c, every)
			return f.checkGauge(s) && f.checkCondition(s, c, complete, line)
		}
		at = len(text) - len(rest)
	}

	if _, bare := cutWordsPrefix(text, "that"); bare || text == "" {
		return f.reportInvalidContent(line, diag.Say("a source must follow Check"))
	}

	s.Measure.Source = text

	s.Measure.Name = defaultQuantity(s)
	if s.Measure.Name == "" {
		return f.reportInvalidContent(line, diag.Say("THAT is missing between the source and what is measured"))
	}

	if _, word, d := cutDuration(text); d > 0 && strings.EqualFold(word, "every") {
		return f.reportInvalidContent(f.locateInLine(line, word), diag.Say("without THAT, every belongs in the header"))
	}

	return f.checkGauge(s)
}

// parseRestContent parses the content of the handler rest, which is the line Check URL that NAME OPERATOR VALUE
// (PRB-21).
func (f *File) parseRestContent(s *Section) bool {
	header := s.Measure

	if !f.parseCheckLine(s) || !f.parseWebSource(s) {
		return false
	}

	m := &s.Measure
	line := s.Content[0]
	switch {
	case m.Operator == "" && !s.Gauge:
		return f.reportMissingOperator(line, m.Name)
	case !keyPath.MatchString(m.Name) && !strings.Contains(line.Text, `"`+m.Name+`"`):
		return f.reportInvalidContent(f.locateInLine(line, m.Name),
			diag.Say("the name %s needs double quotes around it", m.Name))
	case !f.checkThreshold(s.Handler.Text, *m, line):
		return false
	}

	plain := Condition{Name: m.Name, Comparison: m.Comparison, For: header.For}
	if !s.Gauge && (m.Insecure || m.Condition != plain || m.Every != header.Every || m.Operator == "!=" ||
		!plainKey.MatchString(m.Name) || slices.Contains([]string{"status", "body", "latency_ms"}, m.Name)) {
		f.report(diag.XProbeExtension, line)
	}

	return true
}

var (
	plainKey = regexp.MustCompile(`^\w+$`)
	// keyPath matches the names in an answer that need no quotes: words with dots between them, and indices.
	keyPath = regexp.MustCompile(`^(\.?[\pL\w-]+|\[\d+\])+$`)
)

// isWebAddress reports whether a text is an absolute web address. An unknown parameter in it may contain any text. A
// colon without a port is a mistake, such as an empty parameter, because the request would go to another server, at
// port 80.
func isWebAddress(s string) bool {
	if strings.Contains(s, "{{") {
		return true
	}
	u, err := url.Parse(s)
	return err == nil && !strings.ContainsAny(s, blanks) && u.Hostname() != "" &&
		!strings.HasSuffix(u.Host, ":") && (u.Scheme == "http" || u.Scheme == "https")
}

// parseNagiosContent parses the content of the handler nagios: optionally the address of the server, then a query, then
// optionally a condition (PRB-22).
func (f *File) parseNagiosContent(s *Section) bool {
	query := s.Content
	s.Measure.Source = "localhost:50000"
	if len(query) > 0 {
		if address, ok := cutWordsPrefix(query[0].Text, "nagios configuration at"); ok {
			address = strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "tcp://") // AU-5
			if !isHostPort(address) {
				return f.reportBadAddress(query[0], address, "localhost:50000")
			}

			if !strings.Contains(address[strings.Index(address, "]")+1:], ":") {
				address += ":50000"
			}

			s.Measure.Source = address
			query = query[1:]
		}
	}

	c := Condition{Name: measure.Answers}
	every := time.Duration(0)
	if n := len(query); n > 0 {
		if text, ok := cutWordsPrefix(query[n-1].Text, "notify if"); ok {
			c, every, ok = parseCondition(s.Handler.Text, text)
			if !f.checkCondition(s, c, ok, query[n-1]) {
				return false
			}
			if c.Operator == "" {
				return f.reportMissingOperator(query[n-1], c.Name)
			}
			if !f.checkThreshold(s.Handler.Text, Measure{Condition: c}, query[n-1]) {
				return false
			}

			f.report(diag.XProbeExtension, query[n-1])
			query = query[:n-1]
		}
	}

	if len(query) == 0 {
		return f.reportMissingContent(s, "GET hosts")
	}

	filter := slices.IndexFunc(query, func(line Word) bool { return hasPrefixFold(line.Text, "filter:") })
	if filter >= 0 && c.Operator == "" {
		f.report(diag.XProbeFilter, query[filter])
	}

	setCondition(&s.Measure, c, every)

	for _, line := range query {
		s.Measure.Query += line.Text + "\n"
	}

	return true
}

// isHostPort reports whether a text is a host, optionally with a port. An IPv6 address is in brackets.
func isHostPort(s string) bool {
	host, port, ok := strings.Cut(s, ":")
	if end := strings.Index(s, "]"); strings.HasPrefix(s, "[") && end > 0 {
		host = s[:end]
		port, ok = strings.CutPrefix(s[end+1:], ":")
	}

	if host == "" || strings.ContainsAny(s, blanks) {
		return false
	}

	n, err := strconv.Atoi(port)
	return (!ok && port == "") || (err == nil && n >= 1 && n <= 65535) || strings.Contains(s, "{{")
}

// parseExtensionContent parses the content of the handlers that only this tool has, which is the line Check SOURCE THAT
// CONDITION.
func (f *File) parseExtensionContent(s *Section) bool {
	if !f.parseCheckLine(s) {
		return false
	}

	m := &s.Measure
	line := s.Content[0]
	ok := true
	switch s.Handler.Text {
	case "prometheus", "jmx":
		ok = f.parseWebSource(s)
	case "tcp":
		ok = (isHostPort(m.Source) && strings.Contains(m.Source[strings.Index(m.Source, "]")+1:], ":")) ||
			f.reportBadAddress(line, m.Source, "localhost:5432")
	case "system":
		what, more := cutFirstWord(m.Source)
		ok = f.requireOneOf(s, what, Resources)
		if ok && s.Gauge && what != "disk" && more != "" {
			ok = f.requireOneOf(s, m.Source, Resources)
		}
	}

	return ok && f.checkQuantityName(s) && f.checkThreshold(s.Handler.Text, *m, line)
}

// Resources are the sources of the handler system. A path may follow disk.
var Resources = []string{"cpu", "load", "memory", "disk"}

// highlightKeywords marks the keywords of the content for highlighting.
func (f *File) highlightKeywords(s *Section) {
	for _, c := range s.Content {
		if c.Span.Len() != len(c.Text) {
			continue // parameters were replaced
		}

		l := line{text: c.Text, span: c.Span}
		fields := l.fields()
		for i, w := range fields {
			if isKeyword(s.Handler.Text, c.Text, i, strings.ToLower(w.Text)) ||
				(i > 0 && isOption(fields[i:min(len(fields), i+1+scalar.MaxWords)])) {
				f.canvas.Paint(w.Span, syntax.ClassKeyword)
			}
		}
	}
}

// isKeyword reports whether word i of a line of content is a keyword of the handler.
func isKeyword(handler, content string, i int, word string) bool {
	starts := func(words string) bool {
		_, ok := cutWordsPrefix(content, words)
		return ok && i < len(strings.Fields(words))
	}

	switch handler {
	case "file":
		return starts("delete if exists") || starts("notify if not exists")
	case "nagios":
		return starts("nagios configuration at") || starts("notify if")
	case "docker":
		return false
	}

	return (i == 0 && word == "check") || (i > 1 && word == "that")
}

// isOption reports whether words begin with an option of a condition.
func isOption(words []Word) bool {
	if len(words) < 2 {
		return false
	}

	switch strings.ToLower(words[0].Text) {
	case "for", "every", "within":
		d, _ := scalar.Leading(textsOf(words[1:]))
		return d > 0
	case "clear":
		return slices.Contains(operators, words[1].Text)
	}

	return false
}
