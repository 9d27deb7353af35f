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
type Target struct{ kept }

var _ langquery.Language = Target{}

// handler returns the handler of the definition, in lower case.
func (s *sheet) handler() string { return strings.ToLower(s.Value("handler")) }

// convertTargetKeys converts the descriptions of package targetkeys. A key that ends with a dot is an open key, which a
// name must follow.
func keysFrom(described []targetkeys.Key) []key {
	list := make([]key, len(described))
	for i, k := range described {
		name, _ := k.Prefix()
		value := "${1:" +
			render.Escape(cmp.Or(k.Example, k.Default, strings.Join(k.Values[:min(len(k.Values), 1)], ""))) + "}"
		if k.Secret {
			value = "\\${secret:" + value + "\\}"
		}

		list[i] = key{
			name:     name,
			legacy:   k.Legacy,
			does:     k.Does,
			value:    value,
			fallback: k.Default,
			required: k.Required,
			secret:   k.Secret,
			values:   k.Values,
		}
	}

	return list
}

// keysOf returns the keys of a handler.
func keysOf(handler string) []key {
	h, _ := targetkeys.Find(handler)
	list := keysFrom(slices.Concat(h.Keys, targetkeys.Waits))
	if handler != "docker" {
		list = append(list, keysFrom(targetkeys.Elsewhere)...)
	}
	if h.IsCloud() {
		list = append(list, keysFrom(append(slices.Clip(targetkeys.Boot), targetkeys.VolumeSize))...)
	}

	return list
}

// targetKeys returns the valid keys: the keys common to all definitions, and the keys of the handler with its volumes.
func (s *sheet) targetKeys() []key {
	list := keysFrom(targetkeys.Common)
	if path.Dir(s.file) == targetsFolder { // here the name of the file identifies the target
		list = slices.DeleteFunc(list, func(k key) bool { return k.name == "id" })
	}

	for i := range list {
		if list[i].name == "id" {
			list[i].value = "${1:" + render.Escape(s.likelyID()) + "}"
		}
	}

	if s.handler() == "" {
		return list
	}

	for _, k := range keysOf(s.handler()) {
		if !strings.HasSuffix(k.name, ".") {
			list = append(list, k)
			continue
		}

		for _, v := range s.continuations(k.name) {
			one := k
			one.name += v
			list = append(list, one)
		}
	}

	return list
}

// likelyID returns an id for the definition, from the names of the application and the machine.
func (s *sheet) likelyID() string {
	name := path.Base(path.Dir(s.file))
	if id := strings.TrimSuffix(path.Base(s.file), path.Ext(s.file)); id != "target" {
		name = id
	}
	return model.TargetID(strings.ToLower(s.prefix() + "-" + name))
}

// openKeySuffixes returns the names that can follow an open key, which ends with a dot.
func (s *sheet) continuations(start string) (ends []string) {
	list := ""
	switch {
	case strings.HasPrefix(start, "ec2.ebs-"):
		list = s.Value("ec2.use-block-storage")
	case strings.HasPrefix(start, "openstack."):
		list = s.Value("openstack.use-block-storage")
	case start == "machine.volume-size.":
		return targetkeys.VolumeNames(s.Value("machine.volumes") + "," + s.Value(model.DockerVolumes))
	case start == "hostkey.":
		list = s.Value("embedded.ip")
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
func (Target) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := s.items()

	if s.inKey {
		s.keys(items, s.targetKeys())
		return items.Completion()
	}

	k, known := s.targetKey(s.entry.Key)
	switch {
	case k.name == "handler":
		for rank, h := range targetkeys.Handlers {
			if !h.Refused {
				items.Word(rank, langquery.KindValue, h.Name, "", locale.In(g.Language, h.Does))
			}
			if h.Alias != "" {
				items.Word(rank, langquery.KindValue, h.Alias, "", locale.In(g.Language, h.Does))
			}
		}
	case k.name == "id":
		items.Word(0, langquery.KindTarget, s.likelyID(), "", "")
	case known:
		s.values(items, k)
	}

	return items.Completion()
}

// targetKey looks up a key among the keys of the definition's handler, and then among the keys of all handlers.
func (s *sheet) targetKey(name string) (key, bool) {
	if k, ok := find(s.targetKeys(), name); ok {
		return k, true
	}

	for _, h := range targetkeys.Handlers {
		for _, k := range keysOf(h.Name) {
			if k.name == name || (strings.HasSuffix(k.name, ".") && strings.HasPrefix(name, k.name)) {
				return k, true
			}
		}
	}

	return key{}, false
}

var (
	isHandler   i18n.Text = "**handler** %s"
	noHandler   i18n.Text = "No handler is called %s."
	otherWay    i18n.Text = "The handler %s ignores it."
	makesOne    i18n.Text = "makes %d machine of the application (%s)"
	makesMany   i18n.Text = "makes %d machines of the application (%s)"
	needsOthers i18n.Text = "Still missing: %s"
)

// Hover describes a key or a handler.
func (Target) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	s, ok := looked(g, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet

	if s.entry.Key == "handler" && !s.inKey {
		s.handlerText(&out)
		return out.Hover(s.place())
	}

	k, known := s.targetKey(s.entry.Key)
	if !known {
		return langquery.Hover{}, false
	}

	s.about(&out, k, s.entry.Key)

	if _, counts := find(s.targetKeys(), s.entry.Key); !counts && s.handler() != "" && !s.continues(k) {
		out.Add(locale.In(g.Language, otherWay, render.Code(s.handler())))
	}

	return out.Hover(s.place())
}

// isKeyOfHandler reports whether a key belongs to the handler of the definition.
func (s *sheet) continues(k key) bool {
	_, ok := find(keysOf(s.handler()), k.name)
	return ok
}

// handlerText describes the handler, with its missing keys.
func (s *sheet) handlerText(out *render.Sheet) {
	h, known := targetkeys.Find(s.handler())
	if !known {
		out.Add(locale.In(s.Language, noHandler, render.Code(s.Value("handler"))))
		return
	}

	out.Add(locale.In(s.Language, isHandler, render.Code(s.handler())))
	out.Add(locale.In(s.Language, h.Does))

	var missing []string
	for _, k := range s.targetKeys() {
		if k.required && !s.has(k.name) && !s.has(k.legacy) {
			missing = append(missing, k.name)
		}
	}

	if len(missing) > 0 {
		out.Add(locale.In(s.Language, needsOthers, render.List(s.Language, missing)))
	}
}

// Lenses shows the number of machines that use the definition.
func (Target) Lenses(g langquery.Snapshot, file string) []langquery.Lens {
	s, ok := open(g, file)
	if !ok || len(s.Entries) == 0 {
		return nil
	}

	component := path.Base(path.Dir(file))
	n := len(s.instancesOf(component))
	title := locale.Count(g.Language, n, makesOne, makesMany, component)

	at := s.Entries[0].KeySpan
	if e, ok := s.Find("id"); ok {
		at = e.KeySpan
	}

	return []langquery.Lens{
		{Span: at, Title: title, Command: "roboconf.showReferences", At: idPlace(s.File, at), Arg: s.Value("id")},
	}
}

// idOffset returns the offset at which references to a target are searched: the start of its id, or else the start of
// the span otherwise.
func idPlace(f *properties.File, otherwise source.Span) int {
	if e, ok := f.Find("id"); ok {
		return e.ValueSpan.Start
	}
	return otherwise.Start
}
