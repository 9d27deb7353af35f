package config

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

// isLate reports whether a value is only known when a machine is created, because it has a reference or a placeholder.
func isLate(value string) bool { return strings.Contains(value, "${") || strings.Contains(value, "{{") }

// isUncertain reports whether the value of a key is not known yet, or has a finding already.
func isUncertain(v *properties.Values, key string) bool {
	return isLate(v.Map[key]) || v.Wrong(key) || v.Misspelt(key) || len(v.File.Faults) > 0
}

// mistakesOf returns the violated rules of a handler, without those that have read an uncertain value.
func mistakesOf(v *properties.Values, h targetkeys.Handler) []targetkeys.Mistake {
	all := h.Mistakes(v.Map)
	if h.IsCloud() {
		all = append(all, targetkeys.BootMistakes(v.Map)...)
	}

	uncertain := func(key string) bool { return isUncertain(v, key) }
	return slices.DeleteFunc(all, func(m targetkeys.Mistake) bool {
		return uncertain(m.Key) || slices.ContainsFunc(m.With, uncertain)
	})
}

// dataCanFix reports whether the data of an instance replace a value that a rule has read.
func dataCanFix(m targetkeys.Mistake, h targetkeys.Handler, instances func() []*model.Instance) bool {
	return slices.ContainsFunc(append([]string{m.Key}, m.With...), func(key string) bool {
		k, _ := targetkeys.Known(h.Keys, key)
		return k.Model && len(namedBy(instances(), key)) > 0
	})
}

// report adds the finding for a mistake: at the line of its key, or else at that of another key of the rule. A missing
// key is a warning, because a simulation with prices does not need it.
func report(v *properties.Values, m targetkeys.Mistake) {
	e, written := v.File.Find(m.Key)
	if written { // a key that is refused is not ignored
		ignored := func(p diag.Problem) bool { return p.Code == diag.XSetting && p.Place.Span == e.KeySpan }
		v.Problems = slices.DeleteFunc(v.Problems, ignored)
	}

	for i := 0; !written && i < len(m.With); i++ {
		e, written = v.File.Find(m.With[i])
	}

	var p *diag.Problem
	if m.Kind == targetkeys.Missing {
		p = v.Add(diag.XPropertyMissing, e.KeySpan, detail(diag.KindName, m.Key))
		v.Note(p, m.Reason)
	} else {
		e.Key = m.Key
		p = v.Refuse(e, m.Reason)
	}

	if m.Kind != targetkeys.Invalid {
		properties.Soften(p)
	}
}

// checkExtra warns of a file for cloud-init that cannot be used. Only a plan with new machines needs it.
func checkExtra(fsys fs.FS, v *properties.Values) {
	const key = "userdata.extra"
	if v.Map[key] == "" || isUncertain(v, key) {
		return
	}

	m := targetkeys.Mistake{Key: key, Kind: targetkeys.Doubtful}
	switch text, err := fs.ReadFile(fsys, path.Clean(v.Map[key])); {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrInvalid):
		m.Reason = diag.Say("it must name a file in the folder of the application")
	case err == nil && targetkeys.UserDataHeader(string(text)) == "":
		m.Reason = diag.Say("it names a file that cloud-init ignores; start that with #cloud-config or #!/bin/sh")
	default:
		return
	}

	report(v, m)
}
