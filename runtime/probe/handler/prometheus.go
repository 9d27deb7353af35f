package handler

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/runtime/probe"
)

// newPrometheusCheck returns a Func that requests a page of metrics in the text format, and measures one of them
// (PRB-26).
func newPrometheusCheck(c *probe.Check, _ *Instance) Func {
	web := newHTTPClient(c.Insecure)

	wanted, _, ok := measure.ParseMetric(c.Name)
	if !ok {
		return alwaysFail(fmt.Errorf("%s is not the name of a metric", c.Name))
	}

	m := &metric{Metric: wanted, check: c, counters: counters{window: wanted.Window}}
	return func(ctx context.Context) ([]probe.Measurement, error) {
		page, err := sendGet(ctx, web, c.Source, "text/plain;version=0.0.4, text/plain;q=0.9, */*;q=0.1")
		if err != nil {
			return nil, err
		}
		defer page.Body.Close()

		if page.StatusCode != http.StatusOK {
			return nil, fmt.Errorf("the server answers %d", page.StatusCode)
		}

		return m.measure(time.Now(), page.Body)
	}
}

// metric measures a metric in successive pages.
type metric struct {
	measure.Metric
	check    *probe.Check
	counters counters
}

// measure reads a page of Prometheus metrics, and returns one measurement for each selected series, or a single one for
// an aggregate. With a rate or an increase, it records the counters in m, and returns nothing while their growth is not
// known. It fails if the metric is missing, or if a gauge selects several series without an aggregate.
func (m *metric) measure(now time.Time, page io.Reader) (all []probe.Measurement, err error) {
	series, declared, err := readSamples(page, m.Name)
	if err != nil {
		return nil, err
	}

	known := (declared && len(series) == 0) || slices.ContainsFunc(series, m.hasLabels)
	series = slices.DeleteFunc(series, func(s sample) bool { return !m.Matches(s.labels) })
	if len(series) == 0 && (m.Function == "" || !known) {
		return nil, fmt.Errorf("the page has no metric %s", m.check.Name)
	}

	selected := len(series)
	series = slices.DeleteFunc(series, func(s sample) bool { return math.IsNaN(s.value) })
	switch {
	case selected > 0 && len(series) == 0:
		return singleResult(probe.Number("", math.NaN()), "")
	case selected > 1 && m.check.Gauge && m.Aggregate == "":
		return nil, fmt.Errorf("%s has %d series: select one by its labels, or write sum(%s)",
			m.Name, selected, m.check.Name)
	case m.Function != "":
		series = m.updateGrowth(now, series)
	}

	if m.Aggregate != "" && len(series) > 0 {
		series = []sample{{value: aggregate(m.Aggregate, series)}}
	}

	for _, s := range series {
		n := probe.Number("", s.value)
		if m.Function != "" {
			n = roundedMeasurement(s.value)
		}
		n.Info = s.line
		all = append(all, n)
	}

	return all, nil
}

// hasLabels reports whether a series has all labels that the metric names, with any values.
func (m *metric) hasLabels(s sample) bool {
	return !slices.ContainsFunc(m.Matchers, func(l measure.Matcher) bool { return s.labels[l.Label] == "" })
}

// updateGrowth records the current values, and returns the rate or the increase of each series. It returns nothing
// while they are not known.
func (m *metric) updateGrowth(now time.Time, series []sample) (grown []sample) {
	values := map[string]float64{}
	for _, s := range series {
		values[fmt.Sprintf("%q", s.labels)] = s.value
	}

	growth, took := m.counters.add(now, values)
	factor := 1.0
	switch {
	case took == 0:
		return nil
	case m.Function == "rate":
		factor = 1 / took.Seconds()
	case !isAtLeast(took, m.Window) && !m.check.AcceptsTooLow():
		return nil
	case m.Window > 0 && !isAtLeast(m.Window, took):
		factor = m.Window.Seconds() / took.Seconds()
	}

	if len(growth) == 0 {
		return []sample{{}} // nothing was counted yet
	}

	for _, labels := range slices.Sorted(maps.Keys(growth)) {
		grown = append(grown, sample{value: growth[labels] * factor})
	}

	return grown
}

// aggregate returns the sum, avg, min or max of the values, according to name.
func aggregate(name string, series []sample) float64 {
	sum := 0.0
	minimum := math.Inf(1)
	maximum := math.Inf(-1)
	for _, s := range series {
		sum += s.value
		minimum = min(minimum, s.value)
		maximum = max(maximum, s.value)
	}

	return map[string]float64{"sum": sum, "avg": sum / float64(len(series)), "min": minimum, "max": maximum}[name]
}

// maxLine limits a line of the wanted metric, in bytes.
const maxLine = 64 << 10

// readSamples returns the series of a metric, and whether the page declares its type. Pages can be large, so other
// lines are neither kept nor parsed.
func readSamples(page io.Reader, name string) (all []sample, declared bool, err error) {
	r := bufio.NewReaderSize(page, maxLine)
	declaration := []byte("# TYPE " + name + " ")
	for err == nil {
		continued := false
		var line []byte
		for line, err = r.ReadSlice('\n'); errors.Is(err, bufio.ErrBufferFull); line, err = r.ReadSlice('\n') {
			if !continued && isSampleOf(line, name) {
				return nil, false, fmt.Errorf("a line of %s has more than %d KiB", name, maxLine>>10)
			}
			continued = true
		}

		if err != nil && !errors.Is(err, io.EOF) {
			return nil, false, withoutLocalPort(err)
		}

		declared = declared || bytes.HasPrefix(line, declaration)

		if !continued && isSampleOf(line, name) {
			s, err := parseSample(string(bytes.TrimSpace(line)))
			if err != nil {
				return nil, false, err
			}
			all = append(all, s)
		}
	}

	return all, declared, nil
}

func isSampleOf(line []byte, name string) bool {
	rest, ok := bytes.CutPrefix(bytes.TrimSpace(line), []byte(name))
	return ok && bytes.IndexAny(rest, " \t{") == 0
}

// sample is a line of the text format of Prometheus: NAME{LABEL="VALUE",...} VALUE [TIMESTAMP]. Blanks may be between
// all parts. In the value of a label, a backslash escapes a backslash or a quote, and \n is a line break (Prometheus,
// "Exposition formats").
type sample struct {
	name   string
	labels map[string]string
	value  float64
	line   string
}

// parseSample parses one line of the Prometheus text format into its name, labels and value. It ignores what follows
// the value, such as a timestamp.
func parseSample(line string) (s sample, err error) {
	problem := fmt.Errorf("not a line of metrics: %s", line)

	end := strings.IndexAny(line, " \t{")
	if end <= 0 {
		return s, problem
	}

	s.name = line[:end]
	s.line = line

	rest := strings.TrimLeft(line[end:], " \t")
	if inner, ok := strings.CutPrefix(rest, "{"); ok {
		s.labels, rest, ok = parseLabels(inner)
		if !ok {
			return s, problem
		}
	}

	words := strings.Fields(rest)
	if len(words) == 0 {
		return s, problem
	}

	s.value, err = strconv.ParseFloat(words[0], 64)
	if err != nil { // NaN, +Inf and -Inf are valid
		return s, problem
	}

	return s, nil
}

// parseLabels reads labels up to the closing brace, and returns what follows.
func parseLabels(text string) (labels map[string]string, rest string, ok bool) {
	labels = map[string]string{}
	for {
		text = strings.TrimLeft(text, " \t,")
		rest, ok = strings.CutPrefix(text, "}")
		if ok {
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
				i++
				if value[i] == 'n' {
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
