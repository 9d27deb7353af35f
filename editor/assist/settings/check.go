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
type Check struct{ kept }

var _ langquery.Language = Check{}

// checkKeys lists the keys that are not diagnostic codes.
var checkKeys = []key{
	{
		name:   "profile",
		value:  "strict",
		values: []string{"strict"},
		does:   "`strict`: the model must also be read by other tools, so that hints about what they would not understand become warnings.",
	},
	{
		name:     "instances.max",
		value:    "${1:" + strconv.Itoa(check.DefaultMaxInstances) + "}",
		fallback: strconv.Itoa(check.DefaultMaxInstances),
		does:     "From how many instances on the copies that a `count` asks for are warned about.",
	},
	{
		name:  "installers",
		value: "${1:chef}",
		does:  "Names of installers that are known beside those of the platform, separated by commas.",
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
func (Check) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := s.items()

	if s.inKey {
		s.keys(items, checkKeys)
		s.codes(items)
		return items.Completion()
	}

	k, known := find(checkKeys, s.entry.Key)
	switch {
	case !known:
		for rank, l := range levels {
			items.Word(rank, langquery.KindValue, l.name, "", locale.In(g.Language, l.means))
		}
	case k.fallback != "":
		items.Word(0, langquery.KindValue, k.fallback, "", "")
	default:
		for rank, v := range k.values {
			items.Word(rank, langquery.KindValue, v, "", "")
		}
	}

	return items.Completion()
}

// offerCodes offers the codes whose level can be set. Codes with findings come first.
func (s spot) codes(items *render.Items) {
	if s.there && !s.bare() && diag.Known(diag.Code(s.entry.Key)) {
		return
	}

	found := s.found()
	for c := range diag.Codes() {
		if !c.Ours() || s.taken(string(c)) {
			continue
		}

		rank := 2
		if found[c] > 0 {
			rank = 0
		}

		s.keyItem(items, rank, key{
			name:     string(c),
			value:    "${1:off}",
			fallback: diag.Lookup(c).Level.String(),
			does:     "%s",
			arg:      diag.Problem{Code: c}.Message(s.Language),
		})
	}
}

// found returns the number of findings by code.
func (s *sheet) found() map[diag.Code]int {
	n := map[diag.Code]int{}
	for _, p := range s.Problems {
		n[p.Code]++
	}
	return n
}

var (
	usualLevel i18n.Text = "Without a setting: %s."
	foundNow   i18n.Text = "%d finding now"
	foundNowN  i18n.Text = "%d findings now"
	fixedLevel i18n.Text = "The level of this finding cannot be changed, so this line is ignored."
)

// Hover describes a code or a key.
func (Check) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	s, ok := looked(g, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet

	if k, known := find(checkKeys, s.entry.Key); known {
		s.about(&out, k, s.entry.Key)
		return out.Hover(s.place())
	}

	for _, l := range levels {
		if !s.inKey && l.name == s.entry.Value {
			out.Add(render.Named(g.Language, l.name, l.means))
			return out.Hover(s.place())
		}
	}

	code := diag.Code(s.entry.Key)
	if !diag.Known(code) {
		return langquery.Hover{}, false
	}

	out.Add("**" + string(code) + "**")
	out.Add(explanation(code, g.Language))

	if code.Ours() {
		out.Add(locale.In(g.Language, usualLevel, render.Code(diag.Lookup(code).Level.String())))
	} else {
		out.Add(locale.In(g.Language, fixedLevel))
	}

	out.Add(locale.Count(g.Language, s.found()[code], foundNow, foundNowN))
	return out.Hover(s.place())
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
func (Check) Hints(g langquery.Snapshot, file string, in source.Span) (hints []langquery.Hint) {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	found := s.found()
	for _, e := range s.Entries {
		n := found[diag.Code(e.Key)]
		if n == 0 || e.KeySpan.Start > in.End || e.ValueSpan.End < in.Start || !strings.HasPrefix(e.Key, "X_") {
			continue
		}

		hints = append(hints, langquery.Hint{
			At:   max(e.KeySpan.End, e.ValueSpan.End),
			Text: locale.Count(g.Language, n, foundNow, foundNowN),
			Left: true,
		})
	}

	return hints
}
