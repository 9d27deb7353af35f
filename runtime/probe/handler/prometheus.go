package handler

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/runtime/probe"
)

// prometheus requests a page of metrics and measures the values of one of them: NAME, or NAME{LABEL="VALUE"} for those
// that have these labels.
func prometheus(c *probe.Check, _ *Instance) Func {
	web := client(c.Insecure)
	wanted, err := parseSample(c.Name + " 0")
	if err != nil {
		return failing(fmt.Errorf("%s is not the name of a metric", c.Name))
	}
	return func(ctx context.Context) ([]probe.Measurement, error) {
		page, err := request(ctx, web, c.Source)
		if err != nil {
			return nil, err
		}
		defer page.Body.Close()
		if page.StatusCode != http.StatusOK {
			return nil, fmt.Errorf("the server answers %d", page.StatusCode)
		}
		all, err := wanted.in(page.Body)
		if err == nil && len(all) == 0 {
			err = fmt.Errorf("the page has no metric %s", c.Name)
		}
		return all, err
	}
}

// in returns the values that a page has for the name and the labels of a sample. Pages can be large, so they are not
// kept in memory.
func (s *sample) in(page io.Reader) (all []probe.Measurement, err error) {
	lines := bufio.NewScanner(page)
	for lines.Scan() {
		line := bytes.TrimSpace(lines.Bytes())
		if !bytes.HasPrefix(line, []byte(s.name)) {
			continue // another metric, or a comment, which begins with #
		}
		found, err := parseSample(string(line))
		if err != nil {
			return nil, err
		}
		if found.name == s.name && found.has(s.labels) {
			m := probe.Number("", found.value)
			m.Info = string(line)
			all = append(all, m)
		}
	}
	return all, steady(lines.Err())
}

// sample is a line of the text format of Prometheus: NAME{LABEL="VALUE",...} VALUE [TIMESTAMP]. Blanks may be between all
// parts. In the value of a label, a backslash stands before a backslash, a quote, and n for a line break (Prometheus,
// "Exposition formats").
type sample struct {
	name   string
	labels map[string]string
	value  float64
}

func (s *sample) has(labels map[string]string) bool {
	for name, value := range labels {
		if s.labels[name] != value {
			return false
		}
	}
	return true
}

func parseSample(line string) (s sample, err error) {
	problem := fmt.Errorf("not a line of metrics: %.200s", line)
	end := strings.IndexAny(line, " \t{")
	if end <= 0 {
		return s, problem
	}
	s.name = line[:end]
	rest := strings.TrimLeft(line[end:], " \t")
	if inner, ok := strings.CutPrefix(rest, "{"); ok {
		if s.labels, rest, ok = parseLabels(inner); !ok {
			return s, problem
		}
	}
	words := strings.Fields(rest)
	if len(words) == 0 {
		return s, problem
	}
	if s.value, err = strconv.ParseFloat(words[0], 64); err != nil { // NaN, +Inf and -Inf are valid
		return s, problem
	}
	return s, nil
}

// parseLabels reads labels up to the closing brace, and returns what follows.
func parseLabels(text string) (labels map[string]string, rest string, ok bool) {
	labels = map[string]string{}
	for {
		text = strings.TrimLeft(text, " \t,")
		if rest, ok = strings.CutPrefix(text, "}"); ok {
			return labels, rest, true
		}
		name, value, found := strings.Cut(text, "=")
		value, quoted := strings.CutPrefix(strings.TrimLeft(value, " \t"), `"`)
		if !found || !quoted {
			return nil, "", false
		}
		var b strings.Builder
		i := 0
		for ; i < len(value) && value[i] != '"'; i++ {
			if value[i] == '\\' && i+1 < len(value) {
				if i++; value[i] == 'n' {
					b.WriteByte('\n')
					continue
				}
			}
			b.WriteByte(value[i])
		}
		if i == len(value) {
			return nil, "", false
		}
		labels[strings.TrimSpace(name)] = b.String()
		text = value[i+1:]
	}
}
