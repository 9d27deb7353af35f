package compare

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/weak"
)

// Simulated outages vary with the moment of the fault. Two of them count as equal within these bounds.
const (
	outageTolerance = 0.2
	outageNoise     = 2 // in seconds
)

// absent stands for a part that a design does not have.
const absent i18n.Text = "not in this design"

// part is something that can be lost, with its losses in each design. A service has several if its replicas differ.
type part struct {
	kind    weak.Kind
	service string
	title   i18n.Text
	a, b    []weak.Loss
}

// lossRows compares the worst outage after the loss of each part, and then what happens to its data.
func (c *Comparison) lossRows(pairs []servicePair) []Row {
	var outages, data []Row
	for _, p := range c.parts(pairs) {
		if p.a == nil && p.b == nil {
			continue
		}

		outages = append(outages, p.outageRow())
		if slices.ContainsFunc(slices.Concat(p.a, p.b), func(l weak.Loss) bool { return len(l.Data) > 0 }) {
			data = append(data, p.dataRow())
		}
	}

	return append(outages, data...)
}

// parts returns the process and the machine of each service, followed by what carries several machines.
func (c *Comparison) parts(pairs []servicePair) (list []part) {
	for _, p := range pairs {
		of := func(kind weak.Kind, title i18n.Text) part {
			return part{kind, p.name(), i18n.Textf(title, p.label()), c.A.lossesOf(kind, p.a), c.B.lossesOf(kind, p.b)}
		}

		machine := of(weak.Machine, "machine of %s")
		if p.a == nil || p.b == nil {
			machine.a = withoutComparedMachines(machine.a, pairs, func(p servicePair) *services.Service { return p.a })
			machine.b = withoutComparedMachines(machine.b, pairs, func(p servicePair) *services.Service { return p.b })
		}

		list = append(list, of(weak.Process, "process %s"), machine)
	}

	shared := func(kind weak.Kind, title i18n.Text) part {
		return part{kind: kind, title: title, a: c.A.lossesOfKind(kind), b: c.B.lossesOfKind(kind)}
	}

	return append(list, shared(weak.Host, "a shared host"), shared(weak.Server, "the whole server"))
}

// withoutComparedMachines leaves out the losses of machines that also have a service of both designs, unless they put
// data at risk. The row of that service has the same outage, so it is no further weak point.
func withoutComparedMachines(
	losses []weak.Loss, pairs []servicePair, side func(servicePair) *services.Service,
) (list []weak.Loss) {
	for _, l := range losses {
		isCompared := slices.ContainsFunc(pairs, func(p servicePair) bool {
			return p.a != nil && p.b != nil && slices.Contains(l.Services, side(p).Name)
		})

		if !isCompared || riskOf(l) != safe {
			list = append(list, l)
		}
	}

	return list
}

func (d *Design) lossesOfKind(kind weak.Kind) (list []weak.Loss) {
	for _, l := range d.Report.Losses {
		if l.Kind == kind {
			list = append(list, l)
		}
	}
	return list
}

// lossesOf returns the losses of one kind that affect a service, with only the data of that service. s may be nil.
func (d *Design) lossesOf(kind weak.Kind, s *services.Service) (list []weak.Loss) {
	for _, l := range d.lossesOfKind(kind) {
		if s != nil && slices.Contains(l.Services, s.Name) {
			l.Data = slices.DeleteFunc(slices.Clone(l.Data), func(data weak.Data) bool { return data.Service != s.Name })
			list = append(list, l)
		}
	}

	return list
}

// harm orders the outcomes of losses.
type harm int

const (
	harmless harm = iota
	serviceStops
	requestsFail
	requestsKeepFailing
	staysDown
)

func harmOf(l weak.Loss) harm {
	switch {
	case l.Split || (l.Lasting && l.Visitors == weak.Down):
		return staysDown
	case l.Lasting:
		return requestsKeepFailing
	case l.Noticed():
		return requestsFail
	case l.Stopped != nil:
		return serviceStops
	}

	return harmless
}

// compareOutages returns a positive number if the first loss is worse for users, and 0 if both are about the same.
func compareOutages(x, y weak.Loss) int {
	if harmOf(x) != requestsFail || harmOf(y) != requestsFail {
		return cmp.Compare(harmOf(x), harmOf(y))
	}

	length := 0
	if math.Abs(x.Seconds-y.Seconds) > outageNoise {
		length = compareWithin(outageTolerance, x.Seconds, y.Seconds)
	}

	extent := 0
	if x.Visitors != y.Visitors && x.Visitors == weak.Down {
		extent = 1
	} else if x.Visitors != y.Visitors {
		extent = -1
	}

	return length + extent // a longer outage of only some requests is neither better nor worse
}

// worstOutage returns the loss that users notice most, or the zero value if there is none.
func worstOutage(losses []weak.Loss) weak.Loss {
	if losses == nil {
		return weak.Loss{}
	}

	return slices.MaxFunc(losses, func(x, y weak.Loss) int {
		return cmp.Or(cmp.Compare(harmOf(x), harmOf(y)), cmp.Compare(x.Seconds, y.Seconds))
	})
}

func (p part) row(topic Topic, a, b i18n.Text) Row {
	if p.a == nil {
		a = absent
	}
	if p.b == nil {
		b = absent
	}

	return Row{
		Topic: topic, Service: p.service, Loss: p.kind, Title: p.title, A: a, B: b, isOneSided: p.a == nil || p.b == nil,
	}
}

func (p part) outageRow() Row {
	a, b := worstOutage(p.a), worstOutage(p.b)
	row := p.row(Outage, a.Effect(), b.Effect()).judged(compareOutages(b, a))
	row.isMinor = harmOf(a) == harmless && harmOf(b) == harmless
	row.isSevere = min(harmOf(a), harmOf(b)) >= requestsKeepFailing

	if a.Visitors == weak.Unknown || b.Visitors == weak.Unknown {
		row.Change = Unknown
	}

	return row
}

// risk orders what can happen to data.
type risk int

const (
	safe risk = iota
	recentWritesLost
	backToBackup
	allLost
)

func riskOf(l weak.Loss) risk {
	neverSaves := slices.ContainsFunc(l.Data, func(d weak.Data) bool { return d.Unsaved == weak.RedisNoDumps })
	switch {
	case l.Loses(weak.Lost) || neverSaves || l.Split:
		return allLost
	case l.Loses(weak.SinceBackup):
		return backToBackup
	case l.LosesRecentWrites():
		return recentWritesLost
	}

	return safe
}

// worstForData returns the loss that does the most harm to data, or the zero value if there is none.
func worstForData(losses []weak.Loss) weak.Loss {
	if losses == nil {
		return weak.Loss{}
	}

	return slices.MaxFunc(losses, func(x, y weak.Loss) int { return cmp.Compare(riskOf(x), riskOf(y)) })
}

func (p part) dataRow() Row {
	a, b := worstForData(p.a), worstForData(p.b)
	row := p.row(Data, dataWords(a), dataWords(b)).judged(cmp.Compare(riskOf(b), riskOf(a)))
	row.isMinor = riskOf(a) == safe && riskOf(b) == safe
	row.isSevere = min(riskOf(a), riskOf(b)) == allLost

	return row
}

func dataWords(l weak.Loss) i18n.Text {
	switch {
	case len(l.Data) == 0:
		return "no data"
	case l.Split:
		return l.Words()
	}

	return cmp.Or(l.DataWords(), "data kept")
}

// resilienceVerdict says which design copes better with losses, and which losses neither survives.
func (c *Comparison) resilienceVerdict() []i18n.Text {
	with := func(change Change, oneSided bool) i18n.Text {
		return c.lostParts(func(r Row) bool { return r.Change == change && r.isOneSided == oneSided })
	}

	better, worse := with(Better, false), with(Worse, false)
	removed, added := with(Better, true), with(Worse, true)
	unknown := c.lostParts(func(r Row) bool { return r.Change == Unknown })

	var lines []i18n.Text
	switch {
	case better == "" && worse == "" && (removed != "" || added != ""):
		lines = append(lines, "What both designs have fails in about the same way.")
	case better == "" && worse == "":
		lines = append(lines, "The simulation finds no difference in how the designs fail.")
	case worse == "" && added == "":
		lines = append(lines, "B is more resilient.")
	case better == "" && removed == "":
		lines = append(lines, "A is more resilient.")
	default:
		lines = append(lines, "Neither design is more resilient in every respect.")
	}

	for _, sentence := range []struct{ format, parts i18n.Text }{
		{"B copes better with the loss of: %s.", better},
		{"B copes worse with the loss of: %s.", worse},
		{"Weak points that only A has: %s.", removed},
		{"Weak points that only B has: %s.", added},
		{"Neither recovers by itself from the loss of: %s.", c.lostParts(func(r Row) bool { return r.isSevere })},
		{"The effect is unknown for: %s.", unknown},
	} {
		if sentence.parts != "" {
			lines = append(lines, i18n.Textf(sentence.format, sentence.parts))
		}
	}

	return lines
}

// lostParts lists the parts that have a row about outages or data for which matches returns true. It names the first
// ones, and counts the others.
func (c *Comparison) lostParts(matches func(Row) bool) i18n.Text {
	const maxNamed = 4

	var titles []i18n.Text
	seen := map[string]bool{}
	for _, r := range c.Rows {
		key := strings.Join([]string{string(r.Loss), r.Service}, " ")
		if r.Loss != "" && !seen[key] && matches(r) {
			seen[key] = true
			titles = append(titles, r.Title)
		}
	}

	if len(titles) > maxNamed+1 {
		return i18n.Textf("%s and %d more", i18n.Join(", ", titles[:maxNamed]...), len(titles)-maxNamed)
	}

	return i18n.Join(", ", titles...)
}

// guessNotes says what the simulations have assumed.
func (c *Comparison) guessNotes() (notes []i18n.Text) {
	guesses := slices.Concat(c.A.Report.Guesses, c.B.Report.Guesses)
	if slices.Contains(guesses, weak.GuessDurations) {
		notes = append(notes, "Outage times come from default durations; roboconf calibrate measures yours.")
	}

	isGuessed := func(l weak.Loss) bool { return l.Guesses != nil }
	if slices.ContainsFunc(slices.Concat(c.A.Report.Losses, c.B.Report.Losses), isGuessed) {
		notes = append(notes, "(?) marks a guess; roboconf what-if --all explains it.")
	}

	return notes
}
