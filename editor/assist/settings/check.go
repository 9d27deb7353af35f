package settings

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/page"
	"github.com/roboconf/workbench/model/source"
)

// Check is the language of .roboconf/check, which configures the checks of the application (DIA-41, DIA-42).
type Check struct{ baseLanguage }

var _ langquery.Language = Check{}

// checkKeys lists the keys that are not diagnostic codes.
var checkKeys = []keyDoc{
	{
		name:    "profile",
		snippet: "strict",
		values:  []string{"strict"},
		doc: "`strict`: the model must also be read by other tools, so that hints about what they would not " +
			"understand become warnings.",
	},
	{
		name:         "instances.max",
		snippet:      "${1:" + strconv.Itoa(check.DefaultMaxInstances) + "}",
		defaultValue: strconv.Itoa(check.DefaultMaxInstances),
		doc:          "From how many instances on the copies that a `count` asks for are warned about.",
	},
	{
		name:    "installers",
		snippet: "${1:chef}",
		doc:     "Names of installers that are known beside those of the platform, separated by commas.",
	},
}

// levels lists the valid values for a diagnostic code.
var levels = []struct {
	name  string
	means i18n.Text
}{
	{"off", "It is not reported."},
	{"hint", "It is reported as a hint."},
	{"warning", "It is reported, but does not prevent a deployment."},
	{"severe", "The application cannot be deployed with it."},
}

// Complete returns codes without a setting, levels, and the other keys.
func (Check) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := cur.newItems()

	if cur.inKey {
		cur.offerKeys(items, checkKeys)
		cur.offerCodes(items)
		return items.Completion()
	}

	k, known := findKey(checkKeys, cur.entry.Key)
	switch {
	case !known:
		for rank, l := range levels {
			items.Word(rank, langquery.KindValue, l.name, "", locale.In(snap.Language, l.means))
		}
	case k.defaultValue != "":
		items.Word(0, langquery.KindValue, k.defaultValue, "", "")
	default:
		for rank, v := range k.values {
			items.Word(rank, langquery.KindValue, v, "", "")
		}
	}

	return items.Completion()
}

// offerCodes offers the codes whose level can be set. Codes with findings come first.
func (cur cursor) offerCodes(items *render.Items) {
	if cur.hasEntry && !cur.isBareKey() && diag.Known(diag.Code(cur.entry.Key)) {
		return
	}

	found := cur.countFindings()
	for c := range diag.Codes() {
		if !c.Ours() || cur.isKeyTaken(string(c)) {
			continue
		}

		rank := 2
		if found[c] > 0 {
			rank = 0
		}

		cur.offerKey(items, rank, keyDoc{
			name:         string(c),
			snippet:      "${1:off}",
			defaultValue: diag.Lookup(c).Level.String(),
			doc:          "%s",
			docArg:       diag.Problem{Code: c}.Message(cur.Language),
		})
	}
}

// countFindings returns the number of findings by code.
func (d *document) countFindings() map[diag.Code]int {
	n := map[diag.Code]int{}
	for _, p := range d.Problems {
		n[p.Code]++
	}
	return n
}

var (
	msgDefaultLevel       i18n.Text = "Without a setting: %s."
	msgFindingCount       i18n.Text = "%d finding now"
	msgFindingCountPlural i18n.Text = "%d findings now"
	msgFixedLevel         i18n.Text = "The level of this finding cannot be changed, so this line is ignored."
)

// Hover describes a code or a key.
func (Check) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	cur, ok := cursorForHover(snap, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet

	if k, known := findKey(checkKeys, cur.entry.Key); known {
		cur.describeKey(&out, k, cur.entry.Key)
		return out.Hover(cur.spanAtCursor())
	}

	for _, l := range levels {
		if !cur.inKey && l.name == cur.entry.Value {
			out.Add(render.Named(snap.Language, l.name, l.means))
			return out.Hover(cur.spanAtCursor())
		}
	}

	code := diag.Code(cur.entry.Key)
	if !diag.Known(code) {
		return langquery.Hover{}, false
	}

	out.Add("**" + string(code) + "**")
	out.Add(explanation(code, snap.Language))

	if code.Ours() {
		out.Add(locale.In(snap.Language, msgDefaultLevel, render.Code(diag.Lookup(code).Level.String())))
	} else {
		out.Add(locale.In(snap.Language, msgFixedLevel))
	}

	out.Add(locale.Count(snap.Language, cur.countFindings()[code], msgFindingCount, msgFindingCountPlural))
	return out.Hover(cur.spanAtCursor())
}

// explanation returns the explanation of a code, without its examples.
func explanation(c diag.Code, lang diag.Language) string {
	p, ok := page.Of(c)
	switch {
	case ok && lang == diag.French && p.French != "":
		return p.French
	case ok:
		return p.Why
	}

	return diag.Problem{Code: c}.Message(lang)
}

// Hints shows the number of findings of each code.
func (Check) Hints(snap langquery.Snapshot, file string, in source.Span) (hints []langquery.Hint) {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	found := d.countFindings()
	for _, e := range d.Entries {
		n := found[diag.Code(e.Key)]
		if n == 0 || e.KeySpan.Start > in.End || e.ValueSpan.End < in.Start || !strings.HasPrefix(e.Key, "X_") {
			continue
		}

		hints = append(hints, langquery.Hint{
			At:   max(e.KeySpan.End, e.ValueSpan.End),
			Text: locale.Count(snap.Language, n, msgFindingCount, msgFindingCountPlural),
			Left: true,
		})
	}

	return hints
}
