package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// checkImageKeys reports the keys of an image that will be ignored, or that conflict with each other, with the
// installer or with the graph.
func (r *recipeChecker) checkImageKeys(c *model.Component, dir string, f *recipeFile) (found []diag.Problem) {
	keys := f.parsedProperties()
	if c.Name != dir || (keys.Value(image.KeyImage) == "" && keys.Value(image.KeyBuild) == "") {
		return nil
	}

	ignored := func(key string, reason diag.Phrase) {
		if e, there := keys.Find(key); there {
			found = append(found, diag.Problem{
				Code:    diag.XRunIgnored,
				Place:   f.place(e.KeySpan),
				On:      c.Name,
				Reason:  reason,
				Details: []diag.Detail{detail(diag.KindName, key)},
			})
		}
	}

	policy := r.graph.Policy(c.Name)
	if !policy.Image && r.mayBeImage(c.Name) {
		return nil
	}

	if !policy.Image {
		reason := diag.Say("only the installer script runs services, and this one is %s", r.graph.Installer(c))
		ignored(image.KeyImage, reason)
		ignored(image.KeyBuild, reason)
		return found
	}

	if policy.Run != model.RunImage && !policy.Job {
		ignored(image.KeyEntrypoint, diag.Say("the key %s takes its place", load.KeyRun))
		ignored(image.KeyCommand, diag.Say("the key %s takes its place", load.KeyRun))
	}

	if policy.Ready.Kind != model.ReadyDefault {
		ignored(image.KeyHealth, diag.Say("the key %s takes its place", load.KeyReady))
	}
	if keys.Value(image.KeyWeb) == "" {
		ignored(image.KeyWebHost, diag.Say("the key %s is missing", image.KeyWeb))
	}

	for _, e := range keys.Entries {
		if strings.HasPrefix(e.Key, image.KeyBuild+".") && keys.Value(image.KeyBuild) == "" {
			ignored(e.Key, diag.Say("the key %s is missing", image.KeyBuild))
		}
	}

	return append(found, r.checkImageReferences(c, f)...)
}

// checkImageReferences reports the names in the start and build order keys of an image that are not another component
// with an image.
func (r *recipeChecker) checkImageReferences(c *model.Component, f *recipeFile) (found []diag.Problem) {
	var images []string
	for _, other := range r.graph.Components() {
		if other != c && r.graph.Policy(other.Name).Image {
			images = append(images, other.Name)
		}
	}

	for _, key := range []string{image.KeyStartAfter, image.KeyBuildAfter} {
		e, _ := f.parsedProperties().Find(key)
		for _, name := range image.Items(e.Value) {
			if slices.Contains(images, name) {
				continue
			}

			r.mustRecheck = true // the result depends on the recipes of other components

			if r.mayBeImage(name) {
				continue
			}

			p := diag.Problem{Code: diag.XSuspiciousValue, Place: f.place(e.ValueSpan), On: c.Name}
			p.Details = []diag.Detail{detail(diag.KindName, key)}
			p.Reason = diag.Say("%s is no other component with an image", name)
			p.Related = relatedPlace(p.Place, diag.Suggestion(near.Names(name, images), images))
			found = append(found, p)
		}
	}

	return found
}

// checkOneImagePerMachine reports machines that host instances of different images, because a container has only one
// image.
func checkOneImagePerMachine(s *checker) (found []diag.Problem) {
	if len(s.result.Images) < 2 {
		return nil
	}

	first := map[string]*model.Instance{} // The key is the path of the machine.
	for k := range s.instances {
		i := s.instances[k].Instance
		spec := s.result.Images[i.Component]
		if spec == nil {
			continue
		}

		machine, _, _ := strings.Cut(s.instancePath(k)[1:], "/")
		if other := first[machine]; other == nil {
			first[machine] = i
		} else if !spec.SameImage(s.result.Images[other.Component]) {
			found = append(found,
				problemOnInstance(diag.XTwoImages, s.instancePath(k), i, detail(diag.KindComponent, other.Component)))
		}
	}

	return found
}

// checkReplicatedImages reports the instructions that copy a declared machine without its image.
func checkReplicatedImages(s *checker) (found []diag.Problem) {
	if len(s.result.Images) < 2 {
		return nil
	}

	for _, r := range s.commandResults() {
		for _, in := range r.Instructions {
			if in.Kind != command.Replicate {
				continue
			}

			if machine := model.Find(s.app.Instances, in.Path.Text); machine != nil {
				at := source.Place{File: r.File.Name, Span: in.Path.Span}
				found = append(found, s.checkCopyWithoutImage(machine, at)...)
			}
		}
	}

	return found
}

// checkCopyWithoutImage reports a replicated machine that holds an image while its type allows several. The image is
// then chosen by the data of the instance, which replicas do not get. See Template.WithImages.
func (s *checker) checkCopyWithoutImage(machine *model.Instance, at source.Place) []diag.Problem {
	kind := s.graph.Component(machine.Component)
	if kind == nil || !s.graph.IsMachine(kind) {
		return nil
	}

	allowed := 0
	held := 0
	for _, c := range s.graph.Software(kind) {
		if s.graph.Policy(c.Name).Image {
			allowed++
			held += countInstancesInTree(machine, c.Name)
		}
	}

	if allowed < 2 || held == 0 {
		return nil
	}

	return []diag.Problem{{
		Code:    diag.XCopyWithoutImage,
		Place:   at,
		Details: []diag.Detail{detail(diag.KindName, "/"+machine.Name), detail(diag.KindComponent, kind.Name)},
		Related: relatedPlace(headerPlace(machine.Origin), diag.Say("declared here")),
	}}
}

// isOnlyExtendedByImages reports whether all components that extend c are images, or only group images. Images use
// nothing from the recipe of c.
func (s *checker) isOnlyExtendedByImages(c *model.Component) bool {
	if len(s.result.Images) == 0 {
		return false
	}

	usesRecipe := func(sub *model.Component) bool {
		isGroup := s.graph.IsRoot(sub) && len(s.graph.Subs(sub)) > 0
		return s.result.Images[sub.Name] == nil && !isGroup
	}

	subs := s.graph.Subs(c)
	return len(subs) > 0 && !slices.ContainsFunc(subs, usesRecipe)
}
