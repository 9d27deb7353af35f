package config

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
)

// These are the keys of a price file that are not prices.
const (
	KeyDate     = "date"
	KeyCurrency = "currency"
)

// priceKinds lists the things that have a price. The key of a price is [PLACE.]KIND[.NAME].
var priceKinds = []string{"machine", "volume", "address"}

// PricesOf reads the prices of a handler. The error is fs.ErrNotExist if the handler has no price file. If a misnamed
// file seems to be meant for the handler, the error names that file instead, because a budget would have no effect.
func PricesOf(fsys fs.FS, handler string) (*properties.Values, error) {
	file := Path(Prices, strings.ToLower(handler))
	f, err := parseFile(fsys, file)
	if errors.Is(err, fs.ErrNotExist) {
		misnamed := slices.DeleteFunc(strayPrices(fsys), func(p diag.Problem) bool {
			return !slices.Contains(intendedPriceFile(path.Base(p.Place.File)), path.Base(file))
		})
		if problem := properties.Err(misnamed); problem != nil {
			return nil, problem
		}
	}

	if err != nil {
		return nil, err
	}

	v := properties.Schema{Keys: []properties.Key{
		{Name: KeyDate, Type: properties.Date}, {Name: KeyCurrency}, {Name: "<PRICE>"},
	}}.Read(file, f)
	checkPrices(v)

	return v, nil
}

// checkPrices adds findings for unknown keys, invalid prices and missing keys.
func checkPrices(v *properties.Values) {
	meant := map[string]bool{}
	for _, e := range v.File.Entries {
		parts := strings.Split(e.Key, ".")
		switch _, invalid := properties.Amount(e.Value); {
		case e.Key == KeyDate, e.Key == KeyCurrency, v.Wrong(e.Key), v.Map[e.Key] != e.Value:
		case !slices.ContainsFunc(parts, func(part string) bool { return slices.Contains(priceKinds, part) }):
			names := similarPriceKeys(parts)
			v.Suggest(v.Add(diag.XPropertyKey, e.KeySpan, newDetail(diag.KindName, e.Key)), e.Key, names)
			meant[names[0]] = true
		case invalid != nil:
			v.Refuse(e, invalid.Reason)
		}
	}

	for _, key := range []string{KeyDate, KeyCurrency} {
		if v.Map[key] == "" && !meant[key] {
			v.Missing(key)
		}
	}
}

// similarPriceKeys returns the valid keys that the parts of an invalid key may stand for. It returns at least one.
func similarPriceKeys(parts []string) []string {
	key := strings.Join(parts, ".")
	if names := near.Names(key, []string{KeyDate, KeyCurrency}); len(names) > 0 {
		return names
	}

	for i, part := range parts[:min(len(parts), 2)] {
		if kinds := near.Names(part, priceKinds); len(kinds) > 0 {
			return []string{strings.Join(slices.Concat(parts[:i], kinds[:1], parts[i+1:]), ".")}
		}
	}

	return []string{"machine." + key, "volume." + key}
}

// strayPrices returns findings about the files in the prices folder that belong to no handler. A finding is severe if
// the file seems to be meant for a handler that has no prices.
func strayPrices(fsys fs.FS) (found []diag.Problem) {
	// A missing folder has no strays.
	entries, _ := fs.ReadDir(fsys, Prices)
	have := Names(fsys, Prices)
	for _, e := range entries {
		name := entryName(e)
		if isIgnored(name) || slices.Contains(priceFiles(), name) {
			continue
		}

		meant := intendedPriceFile(name)
		p := strayFinding(Prices, name, meant)
		if slices.ContainsFunc(meant, func(file string) bool { return !slices.Contains(have, stem(file)) }) {
			p.Set = diag.SetTo(diag.Severe)
		}

		found = append(found, p)
	}

	return found
}

func priceFiles() (files []string) {
	for _, name := range Handlers() {
		files = append(files, name+Ext)
	}
	return files
}

// intendedPriceFile returns the price file that a name probably stands for, such as iaas-ec2.properties for
// ec2.properties. The result has at most one item.
func intendedPriceFile(name string) []string {
	word := strings.ToLower(stem(name))
	word = strings.NewReplacer("aws", "ec2", "amazon", "ec2", "vsphere", "vmware").Replace(word)

	var clouds []string
	for _, h := range targetkeys.Handlers {
		if h.IsCloud() {
			clouds = append(clouds, strings.TrimPrefix(h.Name, "iaas-"))
		}
	}

	word = strings.TrimLeft(strings.TrimPrefix(word, "iaas"), "-_ ")
	for _, cloud := range clouds {
		if strings.Contains(word, cloud) || len(near.Names(word, []string{cloud})) > 0 {
			return []string{"iaas-" + cloud + Ext}
		}
	}

	return nil
}
