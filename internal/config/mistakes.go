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

// isResolvedLater reports whether a value is only known when a machine is created, because it has a reference or a
// placeholder.
func isResolvedLater(value string) bool {
	return strings.Contains(value, "${") || strings.Contains(value, "{{")
}

// isUncertain reports whether the value of a key is not known yet, or already has a finding.
func isUncertain(v *properties.Values, key string) bool {
	return isResolvedLater(v.Map[key]) || v.Wrong(key) || v.Misspelt(key) || len(v.File.Faults) > 0
}

// certainMistakes returns the violations of a handler's rules, except where a rule has read an uncertain value.
func certainMistakes(v *properties.Values, h targetkeys.Handler) []targetkeys.Mistake {
	all := h.Mistakes(v.Map)
	if h.IsCloud() {
		all = append(all, targetkeys.BootMistakes(v.Map)...)
	}

	uncertain := func(key string) bool { return isUncertain(v, key) }
	return slices.DeleteFunc(all, func(m targetkeys.Mistake) bool {
		return uncertain(m.Key) || slices.ContainsFunc(m.With, uncertain)
	})
}

// instanceDataCanFix reports whether the data of an instance override a value that the violated rule has read.
func instanceDataCanFix(m targetkeys.Mistake, h targetkeys.Handler, instances func() []*model.Instance) bool {
	return slices.ContainsFunc(append([]string{m.Key}, m.With...), func(key string) bool {
		k, _ := targetkeys.Known(h.Keys, key)
		return k.Model && len(instanceDataItems(instances(), key)) > 0
	})
}

// reportMistake adds the finding for a mistake to v. The finding is at the line of its key, or else at the line of
// another key of the rule. A missing key is only a warning, because a simulation with prices does not need it.
func reportMistake(v *properties.Values, m targetkeys.Mistake) {
	e, written := v.File.Find(m.Key)
	// Drop the finding that says that the key is ignored, because it is refused instead.
	if written {
		ignored := func(p diag.Problem) bool { return p.Code == diag.XSetting && p.Place.Span == e.KeySpan }
		v.Problems = slices.DeleteFunc(v.Problems, ignored)
	}

	for i := 0; !written && i < len(m.With); i++ {
		e, written = v.File.Find(m.With[i])
	}

	var p *diag.Problem
	if m.Kind == targetkeys.Missing {
		p = v.Add(diag.XPropertyMissing, e.KeySpan, newDetail(diag.KindName, m.Key))
		v.Note(p, m.Reason)
	} else {
		e.Key = m.Key
		p = v.Refuse(e, m.Reason)
	}

	if m.Kind != targetkeys.Invalid {
		properties.Soften(p)
	}
}

// checkExtraUserData adds a warning if the extra file for cloud-init cannot be used. Only a plan with new machines
// needs that file.
func checkExtraUserData(fsys fs.FS, v *properties.Values) {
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

	reportMistake(v, m)
}
