package merge

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// The properties in which the replicas of a service differ.
const nameKey, countKey = "name", "count"

// merger collects the edits that bring the changes of the project into the user's text.
type merger struct {
	Result
	edits []edit
}

// edit replaces a range of the user's text.
type edit struct {
	start, end int
	text       string
}

// mergeStructured merges a file part by part. It returns false if the file cannot be split into parts.
func mergeStructured(extension, before, own, now string) (Result, bool) {
	old, current, wanted := parse(extension, before), parse(extension, own), parse(extension, now)
	if old == nil || current == nil || wanted == nil {
		return Result{}, false
	}

	var m merger
	m.mergeChildren(old, current, wanted)
	m.Text = m.apply(own)

	if now != "" {
		return m.Result, true
	}

	// The project no longer has the file, so it is either removed or left as it is.
	rest := parse(extension, m.Text)
	switch {
	case rest != nil && len(rest.children) == 0:
		return Result{}, true
	case extension == ".instances":
		return m.Result, true
	}

	return Result{}, false
}

// apply returns the user's text with the edits. Insertions at the same position keep their order.
func (m *merger) apply(own string) string {
	slices.SortStableFunc(m.edits, func(a, b edit) int { return cmp.Or(a.start-b.start, a.end-b.end) })

	var b strings.Builder
	done := 0
	for _, e := range m.edits {
		b.WriteString(own[done:max(done, e.start)])
		b.WriteString(e.text)
		done = max(done, e.end)
	}

	return b.String() + own[done:]
}

// mergeChildren merges the content of a file or a block that all three versions have.
func (m *merger) mergeChildren(old, current, wanted *part, skipped ...string) {
	done := slices.Clone(skipped)
	for _, c := range slices.Concat(wanted.children, old.children) {
		if !slices.Contains(done, c.key) {
			m.mergePart(current, old.child(c.key), current.child(c.key), wanted.child(c.key))
			done = append(done, c.key)
		}
	}
}

// mergePart merges one child of the user's block parent. A version that lacks the child is nil.
func (m *merger) mergePart(parent, old, current, wanted *part) {
	isBlock := func(p *part) bool { return p != nil && p.isBlock }
	isListOrMissing := func(p *part) bool { return p == nil || p.isList }

	switch {
	case equal(old, wanted):
		// The project has not changed it.
	case isBlock(old) && isBlock(current) && isBlock(wanted):
		m.mergeBlock(parent, old, current, wanted)
	case equal(current, wanted):
		// The user has made the same change.
	case wanted == nil && equal(old, current, countKey):
		m.remove(old, current)
		m.removeAll(replicasOf(parent, current))
	case equal(old, current):
		m.replace(parent, current, wanted)
	case isListOrMissing(old) && isListOrMissing(current) && isListOrMissing(wanted):
		m.mergeList(parent, old, current, wanted)
	default:
		m.addConflict(parent, current, wanted)
	}
}

// mergeBlock merges a component or an instance. The replicas that the user has copied from an instance follow it.
func (m *merger) mergeBlock(parent, old, current, wanted *part) {
	replicas := replicasOf(parent, current)
	all := append([]*part{current}, replicas...)
	have := countOf(all...)

	switch {
	case countOf(old) == countOf(wanted) || have == countOf(wanted):
		m.mergeChildren(old, current, wanted, countKey)
		for _, replica := range replicas {
			m.mergeChildren(old, replica, wanted, countKey, nameKey)
		}
	case len(parent.named(current.name)) > len(all):
		m.Conflicts = append(m.Conflicts, Conflict{current.line(), i18n.Textf(
			"you configured the replicas of %s one by one, but the project now asks for %d",
			current.valueOf(nameKey), countOf(wanted))})
	default:
		m.mergeChildren(old, current, wanted, countKey)
		m.replace(current, current.child(countKey), wanted.child(countKey))
		m.removeAll(replicas)
		if have != countOf(old) {
			m.Rescaled = append(m.Rescaled, Rescaled{current.valueOf(nameKey), have, countOf(wanted)})
		}
	}
}

// replicasOf returns the other blocks in parent that differ from an instance only in their names and counts.
func replicasOf(parent, instance *part) []*part {
	return slices.DeleteFunc(parent.named(instance.name), func(other *part) bool {
		return other == instance || !other.isBlock || !equal(instance, other, nameKey, countKey)
	})
}

// countOf returns the number of instances that the blocks declare together.
func countOf(blocks ...*part) (total int) {
	for _, b := range blocks {
		count, _ := strconv.Atoi(b.valueOf(countKey)) // a block without a count is one instance
		total += max(count, 1)
	}
	return total
}

// mergeList adds and removes the items that the project has added and removed. It is a conflict if the user has removed
// or replaced an item that the project has replaced, or if both have added the same thing in different ways.
func (m *merger) mergeList(parent, old, current, wanted *part) {
	without := func(items, others []string) []string {
		return slices.DeleteFunc(slices.Clone(items), func(item string) bool { return slices.Contains(others, item) })
	}

	removed := without(old.items(), wanted.items())
	added := without(without(wanted.items(), old.items()), current.items())
	kept := without(current.items(), removed)

	name := cmp.Or(current, wanted).name
	bothReplaced := len(without(removed, current.items())) > 0 && len(added) > 0
	clashes := slices.ContainsFunc(without(kept, wanted.items()), func(own string) bool {
		return slices.ContainsFunc(slices.Concat(added, removed), func(item string) bool {
			return subjectOf(name, item) == subjectOf(name, own)
		})
	})

	merged := strings.Join(slices.Concat(kept, added), ", ")
	switch {
	case bothReplaced || clashes:
		m.addConflict(parent, current, wanted)
	case merged == "":
		m.remove(old, current)
	case current != nil:
		m.edits = append(m.edits, edit{current.valueSpan.Start, current.valueSpan.End, merged})
	default:
		before := wanted.file[wanted.lines.Start:wanted.valueSpan.Start]
		m.insert(parent, wanted, before+merged+wanted.file[wanted.valueSpan.End:wanted.lines.End])
	}
}

// subjectOf returns what an item of a list is about: the port or the folder in the container, or the name of a
// variable. A list cannot have two items with the same subject.
func subjectOf(list, item string) string {
	fields := strings.Split(item, ":")
	switch list {
	case "ports":
		return fields[len(fields)-1]
	case "volumes":
		for _, field := range slices.Backward(fields) {
			if strings.HasPrefix(field, "/") {
				return field
			}
		}
	case "imports", "exports":
		name, _, _ := strings.Cut(item, "=")
		name, _, _ = strings.Cut(name, "(")
		return strings.TrimSpace(name)
	}

	return item
}

// replace puts the project's version of a part in the place of the user's. Either may be nil.
func (m *merger) replace(parent, current, wanted *part) {
	switch {
	case wanted == nil:
		m.remove(current, current)
	case current == nil:
		m.insert(parent, wanted, wanted.leadText()+wanted.text())
	default:
		m.edits = append(m.edits, edit{current.lines.Start, current.lines.End, wanted.text()})
	}
}

// insert adds the text of a new part to parent: a block at the end, and a property after the other properties.
func (m *merger) insert(parent, wanted *part, text string) {
	at := parent.bodyStart
	for _, c := range parent.children {
		if !c.isBlock {
			at = c.lines.End
		}
	}

	if wanted.isBlock || parent.name == "" {
		at = parent.bodyEnd
	}

	m.edits = append(m.edits, edit{at, at, text})
}

// remove deletes a part, if it exists. The comments above it are deleted too, unless the user has edited them.
func (m *merger) remove(old, current *part) {
	if current == nil {
		return
	}

	start := current.lines.Start
	if old != nil && old.leadText() == current.leadText() {
		start = current.lead
	}

	m.edits = append(m.edits, edit{start, current.lines.End, ""})
}

func (m *merger) removeAll(parts []*part) {
	for _, p := range parts {
		m.remove(p, p)
	}
}

// addConflict records that the user and the project disagree about a child of parent.
func (m *merger) addConflict(parent, current, wanted *part) {
	line := 0
	if at := cmp.Or(current, parent); at.name != "" {
		line = at.line()
	}

	var message i18n.Text
	switch {
	case wanted == nil:
		message = i18n.Textf("you edited %s, but the project no longer has it", current.name)
	case current == nil:
		message = i18n.Textf("you removed %s, but the project now has: %s", wanted.name, oneLine(wanted.text()))
	default:
		message = i18n.Textf("you edited %s, but the project now has: %s", wanted.name, oneLine(wanted.text()))
	}

	m.Conflicts = append(m.Conflicts, Conflict{line, message})
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
