package settings

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// Target is the language of target definitions, the properties in the folder of a machine.
type Target struct{ baseLanguage }

var _ langquery.Language = Target{}

// handler returns the handler of the definition, in lower case.
func (d *document) handler() string { return strings.ToLower(d.Value("handler")) }

// convertTargetKeys converts the descriptions of package targetkeys. A key that ends with a dot is an open key, which a
// name must follow.
func convertTargetKeys(described []targetkeys.Key) []keyDoc {
	list := make([]keyDoc, len(described))
	for i, k := range described {
		name, _ := k.Prefix()
		value := "${1:" +
			render.Escape(cmp.Or(k.Example, k.Default, strings.Join(k.Values[:min(len(k.Values), 1)], ""))) + "}"
		if k.Secret {
			value = "\\${secret:" + value + "\\}"
		}

		list[i] = keyDoc{
			name:         name,
			legacyName:   k.Legacy,
			doc:          k.Does,
			snippet:      value,
			defaultValue: k.Default,
			required:     k.Required,
			secret:       k.Secret,
			values:       k.Values,
		}
	}

	return list
}

// handlerKeys returns the keys of a handler.
func handlerKeys(handler string) []keyDoc {
	h, _ := targetkeys.Find(handler)
	list := convertTargetKeys(slices.Concat(h.Keys, targetkeys.Waits))
	if handler != "docker" {
		list = append(list, convertTargetKeys(targetkeys.Elsewhere)...)
	}
	if h.IsCloud() {
		list = append(list, convertTargetKeys(append(slices.Clip(targetkeys.Boot), targetkeys.VolumeSize))...)
	}

	return list
}

// targetKeys returns the valid keys: the keys common to all definitions, and the keys of the handler with its volumes.
func (d *document) targetKeys() []keyDoc {
	list := convertTargetKeys(targetkeys.Common)
	if path.Dir(d.file) == targetsFolder { // here the name of the file identifies the target
		list = slices.DeleteFunc(list, func(k keyDoc) bool { return k.name == "id" })
	}

	for i := range list {
		if list[i].name == "id" {
			list[i].snippet = "${1:" + render.Escape(d.likelyID()) + "}"
		}
	}

	if d.handler() == "" {
		return list
	}

	for _, k := range handlerKeys(d.handler()) {
		if !strings.HasSuffix(k.name, ".") {
			list = append(list, k)
			continue
		}

		for _, v := range d.openKeySuffixes(k.name) {
			one := k
			one.name += v
			list = append(list, one)
		}
	}

	return list
}

// likelyID returns an id for the definition, from the names of the application and the machine.
func (d *document) likelyID() string {
	name := path.Base(path.Dir(d.file))
	if id := strings.TrimSuffix(path.Base(d.file), path.Ext(d.file)); id != "target" {
		name = id
	}
	return model.TargetID(strings.ToLower(d.suggestedPrefix() + "-" + name))
}

// openKeySuffixes returns the names that can follow an open key, which ends with a dot.
func (d *document) openKeySuffixes(start string) (ends []string) {
	list := ""
	switch {
	case strings.HasPrefix(start, "ec2.ebs-"):
		list = d.Value("ec2.use-block-storage")
	case strings.HasPrefix(start, "openstack."):
		list = d.Value("openstack.use-block-storage")
	case start == "machine.volume-size.":
		return targetkeys.VolumeNames(d.Value("machine.volumes") + "," + d.Value(model.DockerVolumes))
	case start == "hostkey.":
		list = d.Value("embedded.ip")
	case start == "docker.option.env.":
		return []string{"NAME"}
	case start == "docker.option.run.":
		return []string{"cap-add", "memory", "privileged", "tmpfs"}
	}

	for v := range strings.SplitSeq(list, ",") {
		v = strings.TrimSpace(v)
		if v != "" {
			ends = append(ends, v)
		}
	}

	return ends
}

// Complete returns keys of the handler, handlers, or values.
func (Target) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := cur.newItems()

	if cur.inKey {
		cur.offerKeys(items, cur.targetKeys())
		return items.Completion()
	}

	k, known := cur.targetKey(cur.entry.Key)
	switch {
	case k.name == "handler":
		for rank, h := range targetkeys.Handlers {
			if !h.Refused {
				items.Word(rank, langquery.KindValue, h.Name, "", locale.In(snap.Language, h.Does))
			}
			if h.Alias != "" {
				items.Word(rank, langquery.KindValue, h.Alias, "", locale.In(snap.Language, h.Does))
			}
		}
	case k.name == "id":
		items.Word(0, langquery.KindTarget, cur.likelyID(), "", "")
	case known:
		cur.offerValues(items, k)
	}

	return items.Completion()
}

// targetKey looks up a key among the keys of the definition's handler, and then among the keys of all handlers.
func (d *document) targetKey(name string) (keyDoc, bool) {
	if k, ok := findKey(d.targetKeys(), name); ok {
		return k, true
	}

	for _, h := range targetkeys.Handlers {
		for _, k := range handlerKeys(h.Name) {
			if k.name == name || (strings.HasSuffix(k.name, ".") && strings.HasPrefix(name, k.name)) {
				return k, true
			}
		}
	}

	return keyDoc{}, false
}

var (
	msgIsHandler          i18n.Text = "**handler** %s"
	msgNoHandler          i18n.Text = "No handler is called %s."
	msgIgnoredByHandler   i18n.Text = "The handler %s ignores it."
	msgMachineCount       i18n.Text = "makes %d machine of the application (%s)"
	msgMachineCountPlural i18n.Text = "makes %d machines of the application (%s)"
	msgMissingKeys        i18n.Text = "Still missing: %s"
)

// Hover describes a key or a handler.
func (Target) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	cur, ok := cursorForHover(snap, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet

	if cur.entry.Key == "handler" && !cur.inKey {
		cur.describeHandler(&out)
		return out.Hover(cur.spanAtCursor())
	}

	k, known := cur.targetKey(cur.entry.Key)
	if !known {
		return langquery.Hover{}, false
	}

	cur.describeKey(&out, k, cur.entry.Key)

	if _, counts := findKey(cur.targetKeys(), cur.entry.Key); !counts && cur.handler() != "" && !cur.isKeyOfHandler(k) {
		out.Add(locale.In(snap.Language, msgIgnoredByHandler, render.Code(cur.handler())))
	}

	return out.Hover(cur.spanAtCursor())
}

// isKeyOfHandler reports whether a key belongs to the handler of the definition.
func (d *document) isKeyOfHandler(k keyDoc) bool {
	_, ok := findKey(handlerKeys(d.handler()), k.name)
	return ok
}

// describeHandler describes the handler, with its missing keys.
func (d *document) describeHandler(out *render.Sheet) {
	h, known := targetkeys.Find(d.handler())
	if !known {
		out.Add(locale.In(d.Language, msgNoHandler, render.Code(d.Value("handler"))))
		return
	}

	out.Add(locale.In(d.Language, msgIsHandler, render.Code(d.handler())))
	out.Add(locale.In(d.Language, h.Does))

	var missing []string
	for _, k := range d.targetKeys() {
		if k.required && !d.hasValue(k.name) && !d.hasValue(k.legacyName) {
			missing = append(missing, k.name)
		}
	}

	if len(missing) > 0 {
		out.Add(locale.In(d.Language, msgMissingKeys, render.List(d.Language, missing)))
	}
}

// Lenses shows the number of machines that use the definition.
func (Target) Lenses(snap langquery.Snapshot, file string) []langquery.Lens {
	d, ok := openDocument(snap, file)
	if !ok || len(d.Entries) == 0 {
		return nil
	}

	component := path.Base(path.Dir(file))
	n := len(d.instancesOf(component))
	title := locale.Count(snap.Language, n, msgMachineCount, msgMachineCountPlural, component)

	at := d.Entries[0].KeySpan
	if e, ok := d.Find("id"); ok {
		at = e.KeySpan
	}

	return []langquery.Lens{
		{Span: at, Title: title, Command: "roboconf.showReferences", At: idOffset(d.File, at), Arg: d.Value("id")},
	}
}

// idOffset returns the offset at which references to a target are searched: the start of its id, or else the start of
// the span otherwise.
func idOffset(f *properties.File, otherwise source.Span) int {
	if e, ok := f.Find("id"); ok {
		return e.ValueSpan.Start
	}
	return otherwise.Start
}
