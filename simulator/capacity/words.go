package capacity

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Figure formats a number with at most three significant digits.
func Figure(n float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(n, 'g', 3, 64), 64) // it parses its own output
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// RateWords returns a rate such as "120/s", or "unknown" for nil.
func RateWords(rate *float64) i18n.Text {
	switch {
	case rate == nil:
		return "[[rate]]unknown"
	case *rate >= 10:
		return i18n.Raw(Figure(math.Round(*rate)) + "/s")
	}

	return i18n.Raw(Figure(math.Round(*rate*10)/10) + "/s")
}

// coresWords returns a number of cores such as "0.2 cores".
func coresWords(cores float64) i18n.Text {
	if figure := Figure(cores); figure != "1" {
		return i18n.Textf("%s cores", figure)
	}

	return "1 core"
}

// Resource describes what is exhausted, in a few words.
func (b Bottleneck) Resource() i18n.Text {
	switch b.Cause {
	case CPULimit:
		return i18n.Textf("CPU limit %s", Figure(b.Cores))
	case MachineSize:
		return i18n.Textf("machine, %s", coresWords(b.Cores))
	case Host:
		return i18n.Textf("host, %s", coresWords(b.Cores))
	case Workers:
		return "[[bottleneck]]workers"
	case Contention:
		return "[[bottleneck]]contention"
	case SeenCores, UnknownSize:
		return i18n.Textf("%s (?)", coresWords(b.Cores))
	}

	return "[[rate]]unknown"
}

// Words names the bottleneck and its cause.
func (b Bottleneck) Words() i18n.Text {
	switch b.Cause {
	case CPULimit:
		return i18n.Textf("%s, at its CPU limit of %s", b.Service, coresWords(b.Cores))
	case MachineSize:
		return i18n.Textf("%s, whose machine has %s", b.Service, coresWords(b.Cores))
	case Host:
		if b.Host != "" {
			return i18n.Textf("the host %s, whose machines share %s", b.Host, coresWords(b.Cores))
		}

		return i18n.Textf("the host, where all services share %s", coresWords(b.Cores))
	case Workers:
		return i18n.Textf("%s, which has too few workers or threads", b.Service)
	case Contention:
		return i18n.Textf("%s, whose requests wait for each other, probably for a lock", b.Service)
	case SeenCores, UnknownSize:
		return i18n.Textf("%s, assuming that a replica can use %s", b.Service, coresWords(b.Cores))
	case Disturbed:
		return "unknown, because other programs kept the computer busy"
	}

	return "unknown, because no service was busy or had a queue"
}

// HighestWords returns the highest rate in a few words, such as "about 120/s" or "unknown".
func (p *Prediction) HighestWords() i18n.Text { return p.qualify(p.Highest) }

// AfterLossWords is like HighestWords, for the rate after the worst loss of a machine.
func (p *Prediction) AfterLossWords() i18n.Text { return p.qualify(p.AfterLoss) }

// qualify says how certain a rate of the whole application is.
func (p *Prediction) qualify(rate *float64) i18n.Text {
	if rate == nil || *rate == 0 {
		return RateWords(rate)
	}

	text := i18n.Textf("about %s", RateWords(rate))
	if !p.Complete {
		text = i18n.Textf("at most %s", RateWords(rate))
	}

	if p.namesWith(Stale) != "" {
		return i18n.Textf("%s (out of date)", text)
	}

	return text
}

// namesWith lists the services with some kind of knowledge.
func (p *Prediction) namesWith(k Knowledge) string {
	var names []string
	for _, s := range p.Services {
		if s.Knowledge == k {
			names = append(names, s.Name)
		}
	}

	return strings.Join(names, ", ")
}

// Title names the application and its place.
func (p *Prediction) Title() i18n.Text {
	if p.Environment == "" {
		return i18n.Textf("Capacity of %s in the lab", p.Application)
	}

	return i18n.Textf("Capacity of %s in the environment %s", p.Application, p.Environment)
}

// Verdict returns the sentences that say whether the design serves the rate, and what limits it.
func (p *Prediction) Verdict() (lines []i18n.Text) {
	if p.Highest == nil {
		return []i18n.Text{"Highest rate: unknown."}
	}

	const littleHeadroom = 0.8
	rate := Figure(p.Rate)

	switch {
	case p.Rate == 0:
	case p.Rate > *p.Highest:
		lines = append(lines, i18n.Textf("It cannot serve %s requests a second.", rate))
	case !p.Complete:
		lines = append(lines, i18n.Textf("It is unknown whether it can serve %s requests a second.", rate))
	case p.Rate > littleHeadroom**p.Highest:
		lines = append(lines, i18n.Textf("It can barely serve %s requests a second, so expect slow responses.", rate))
	default:
		lines = append(lines, i18n.Textf("It can serve %s requests a second.", rate))
	}

	return append(lines,
		i18n.Textf("Highest rate: %s.", p.HighestWords()),
		i18n.Textf("First bottleneck: %s.", p.Bottleneck.Words()),
		i18n.Textf("After the worst loss of one machine: %s.", p.AfterLossWords()))
}

// Table returns the titles and the cells of a table with a row for each service.
func (p *Prediction) Table() [][]i18n.Text {
	titles := []i18n.Text{"SERVICE", "REPLICAS", "HIGHEST", "LIMITED BY", "MACHINE LOST"}
	if p.Rate > 0 {
		titles = append(titles, "BUSY", "NEEDED")
	}

	rows := [][]i18n.Text{titles}
	for _, s := range p.Services {
		row := []i18n.Text{i18n.Raw(s.Name), i18n.Raw(strconv.Itoa(s.Replicas)), s.highestWords(), "-", "-"}
		if s.Limit != nil {
			row[3] = s.Limit.Resource()
		}
		if s.AfterLoss != nil {
			row[4] = RateWords(s.AfterLoss)
		}
		if p.Rate > 0 {
			row = append(row, s.BusyWords(p.Rate), s.neededWords())
		}

		rows = append(rows, row)
	}

	return rows
}

// TableLines returns Table as aligned lines. width returns the number of columns that a string takes on the screen.
func (p *Prediction) TableLines(translate func(i18n.Text) string, width func(string) int) (lines []string) {
	rows := p.Table()

	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for k, text := range row {
			widths[k] = max(widths[k], width(translate(text)))
		}
	}

	for _, row := range rows {
		var line strings.Builder
		for k, text := range row {
			cell := translate(text)
			line.WriteString(cell + strings.Repeat(" ", widths[k]-width(cell)+2))
		}

		lines = append(lines, strings.TrimRight(line.String(), " "))
	}

	return lines
}

// isBottleneck reports whether a service is the first bottleneck.
func (p *Prediction) isBottleneck(s ServicePrediction) bool {
	return p.Bottleneck != nil && p.Bottleneck.Service == s.Name
}

// Tag returns the figure of a service for its box in a diagram: how busy it is at the rate that was asked for, or else
// its highest rate. The first bottleneck has an exclamation mark, and an outdated figure a question mark.
func (p *Prediction) Tag(s ServicePrediction) i18n.Text {
	tag := s.highestWords()
	switch {
	case !s.Knowledge.Known():
		return "not measured"
	case p.Rate > 0:
		tag = i18n.Textf("%s busy", s.BusyWords(p.Rate))
	}

	if s.Knowledge == Stale {
		tag = i18n.Join("", tag, i18n.Raw("?"))
	}
	if p.isBottleneck(s) {
		tag = i18n.Join(" ", i18n.Raw("!"), tag)
	}

	return tag
}

// Summary returns a few sentences about a service, with the most important one first.
func (p *Prediction) Summary(s ServicePrediction) i18n.Text {
	switch {
	case s.isUnused():
		return i18n.Textf("The load test did not use %s.", s.Name)
	case s.Highest == nil:
		return i18n.Textf("The capacity of %s is unknown.", s.Name)
	}

	format := i18n.Text("Up to %s (%s).")
	if p.isBottleneck(s) {
		format = "First bottleneck, at %s (%s)."
	}

	parts := []i18n.Text{i18n.Textf(format, RateWords(s.Highest), s.Limit.Resource()), s.Advice(p.Rate)}
	if s.AfterLoss != nil {
		parts = append(parts, i18n.Textf("After a lost machine: %s.", RateWords(s.AfterLoss)))
	}
	if s.Knowledge == Stale {
		parts = append(parts, "It has changed since the load test.")
	}

	return i18n.Join(" ", parts...)
}

func (s ServicePrediction) highestWords() i18n.Text {
	if s.isUnused() {
		return "[[service]]not used"
	}

	return RateWords(s.Highest)
}

// BusyWords returns the share of its highest rate that a service needs for a rate, such as "40%".
func (s ServicePrediction) BusyWords(rate float64) i18n.Text {
	switch {
	case s.isUnused():
		return i18n.Raw("0%")
	case s.Highest == nil:
		return "?"
	case *s.Highest == 0:
		return "-"
	}

	return i18n.Raw(strconv.FormatFloat(100*rate / *s.Highest, 'f', 0, 64) + "%")
}

func (s ServicePrediction) neededWords() i18n.Text {
	switch {
	case s.Needed > 0:
		return i18n.Raw(strconv.Itoa(s.Needed))
	case s.Limit == nil, s.Limit.Cause == Contention:
		return "?"
	}

	return "-"
}

// Advice returns what a service needs to serve a rate, or "" if it serves the rate already or is unknown.
func (s ServicePrediction) Advice(rate float64) i18n.Text {
	if s.Highest == nil || rate <= *s.Highest {
		return ""
	}

	need := i18n.Textf("%s needs %s", s.Name, coresWords(s.CoresNeeded))
	if s.Limit.Cause == Workers {
		need = i18n.Textf("%s needs more workers or threads", s.Name)
	}

	switch {
	case s.Limit.Cause == Host:
	case s.Limit.Cause == Contention:
		return i18n.Textf("It is unknown whether more replicas of %s help.", s.Name)
	case s.NeedsBalancer:
		return i18n.Textf("%s, or %d replicas behind a load balancer.", need, s.Needed)
	case s.Needed > 0 && s.Limit.Cause == Workers:
		return i18n.Textf("%s needs %d replicas, or more workers or threads.", s.Name, s.Needed)
	case s.Needed > 0:
		return i18n.Textf("%s needs %d replicas, for %s in total.", s.Name, s.Needed, coresWords(s.CoresNeeded))
	case s.Sharing == Standby:
		return i18n.Textf("%s. More replicas do not help, because one of them does all the work.", need)
	}

	return i18n.Textf("%s.", need)
}

// Advice returns what the design needs to serve the rate that was asked for.
func (p *Prediction) Advice() (lines []i18n.Text) {
	for _, s := range p.Services {
		if advice := s.Advice(p.Rate); advice != "" {
			lines = append(lines, advice)
		}
	}

	if slices.ContainsFunc(p.Services, func(s ServicePrediction) bool { return s.NeedsBalancer }) {
		lines = append(lines, "roboconf scale SERVICE=N adds replicas, and a load balancer where it can.")
	}

	switch {
	case !p.SharedHost || p.CoresNeeded <= p.HostCores:
	case p.HostCores > 0:
		lines = append(lines, i18n.Textf("The host needs %s for all services together, but has %s.",
			coresWords(p.CoresNeeded), coresWords(p.HostCores)))
	default:
		lines = append(lines, i18n.Textf("The host needs %s for all services together.", coresWords(p.CoresNeeded)))
	}

	return lines
}

// Notes returns what is unknown or assumed, each with the next step.
func (p *Prediction) Notes() (lines []i18n.Text) {
	if p.Measured == nil {
		return []i18n.Text{"Nothing has been measured yet. Start the lab, then run roboconf load-test."}
	}

	for _, note := range []struct {
		knowledge Knowledge
		format    i18n.Text
	}{
		{Unmeasured, "Not measured: %s. Run roboconf load-test again."},
		{Stale, "Changed since the load test: %s. Run roboconf load-test again."},
		{Unreached, "Unknown, because the load caused no noticeable work: %s. Choose requests that use it, and check " +
			"that their responses are not error pages."},
		{Behind, "Unknown, because the work piled up: %s. Run roboconf load-test with a lower --rate."},
		{External, "Unknown, because it runs elsewhere: %s. Ask its provider."},
	} {
		if names := p.namesWith(note.knowledge); names != "" {
			lines = append(lines, i18n.Textf(note.format, names))
		}
	}

	lines = append(lines, p.assumptions()...)
	return append(lines, p.Measured.Cautions()...)
}

// assumptions returns the notes about the limits that were not measured.
func (p *Prediction) assumptions() (lines []i18n.Text) {
	causes := map[Cause]bool{}
	for _, s := range p.Services {
		if s.Limit != nil {
			causes[s.Limit.Cause] = true
		}

		if s.Limit != nil && s.Sharing == Unshared && s.Replicas > 1 {
			lines = append(lines, i18n.Textf("Only one replica of %s is counted, because no load balancer shares its calls. "+
				"If its callers spread them by themselves, a load test with these replicas shows that.", s.Name))
		}

		if s.NewBalancer {
			lines = append(lines, i18n.Textf("The load balancer for %s was not in the load test. It costs the callers "+
				"a little more CPU.", s.Name))
		}
	}

	if causes[SeenCores] {
		lines = append(lines, "(?) A program is assumed to use one core, or as many as it used in the load test.")
	}
	if causes[UnknownSize] {
		lines = append(lines, "(?) A machine of unknown size is assumed to have one core. Give its size with --cores.")
	}
	if causes[Contention] {
		lines = append(lines, "Requests waited for each other in the load test, so more replicas are assumed not to help. "+
			"Look for a lock or a connection pool, also in the database.")
	}
	if len(p.Hosts) > 0 {
		lines = append(lines, i18n.Textf("Several machines share the cores of %s.", strings.Join(p.Hosts, ", ")))
	}
	if p.lacksHostSize() {
		lines = append(lines, "The size of the host is unknown. Give its number of cores with --cores.")
	}
	if p.Environment != "" {
		lines = append(lines, "The cores of the environment are assumed to be as fast as those of the lab.")
	}

	const noise = 1.2
	if p.Highest != nil && *p.Highest > noise*p.Measured.Rate {
		lines = append(lines, i18n.Textf("The load test only reached %s. Locks, connection pools or workers may set "+
			"a limit above that rate, so measure the new design too.", RateWords(&p.Measured.Rate)))
	}

	return lines
}

// Words describes a load test in one line.
func (s Source) Words() i18n.Text {
	return i18n.Textf("Measured in the lab on %s: %s", s.Date.Format(time.DateOnly), strings.Join(s.Requests, ", "))
}

// Cautions returns the reasons to distrust a load test.
func (s Source) Cautions() (lines []i18n.Text) {
	if s.FailingClients > 0 {
		lines = append(lines, i18n.Textf("Requests failed with %d concurrent clients, so the load test used fewer.",
			s.FailingClients))
	}
	if s.BusyHost {
		lines = append(lines, "Other programs kept the computer busy during the load test, so the rates may be too low.")
	}

	const unsteady = 0.2
	if s.Speed.Spread >= unsteady {
		lines = append(lines, i18n.Textf("The speed of the computer varied by %.0f%% during the load test, so the rates "+
			"may differ by as much.", 100*s.Speed.Spread))
	}

	if len(s.Development) > 0 {
		lines = append(lines, i18n.Textf("Measured in development mode: %s. These are not the figures of production. "+
			"End live reload, run roboconf up -d, and measure again.", strings.Join(s.Development, ", ")))
	}

	return lines
}
