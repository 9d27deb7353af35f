package setup

import (
	"regexp"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/target"
)

// TopicRegistry asks for the registry of a cluster.
const TopicRegistry target.Topic = "registry"

func (k Kind) isCluster() bool {
	h, _ := targetkeys.Find(k.Handler)
	return h.IsCluster()
}

// clusterImages reports whether k is a cluster that would run images of the model, and whether any of these images is
// built.
func (a Application) clusterImages(k Kind) (hasImages, built bool) {
	if !k.isCluster() {
		return false, false
	}

	loaded := load.Dir(a.files(), load.Options{}, nil)
	for _, i := range model.Walk(loaded.App.Instances) {
		if spec := loaded.Images[i.Component]; spec != nil {
			hasImages = true
			built = built || spec.Values[image.KeyBuild] != ""
		}
	}

	return hasImages, built
}

// clusterQuestions returns the question for the registry. It is optional, because scripts add the key afterwards.
func (a Application) clusterQuestions(k Kind, ownAnswers target.Answers) []target.Question {
	if some, _ := a.clusterImages(k); some || (k.isCluster() && ownAnswers[TopicRegistry] != "") {
		return []target.Question{{Topic: TopicRegistry, Optional: true}}
	}
	return nil
}

// registryName matches an image name without its last part (see the grammar in distribution/reference).
var registryName = regexp.MustCompile(
	`^(\w[\w.-]*|\[[0-9a-fA-F:]+\])(:\d+)?(/[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*)*/?$`)

func (a Application) checkRegistry(d Draft) error {
	if name := d.Value(TopicRegistry); name != "" && !registryName.MatchString(name) {
		return a.mistake(TopicRegistry, "write it as for docker push, such as registry.example.org/team: "+
			"in lower case, without https://, a login or a tag")
	}
	return nil
}

// describeCluster returns a warning for the summary if a cluster needs a registry and has none.
func (a Application) describeCluster(d Draft) []string {
	if _, built := a.clusterImages(d.Kind); built && d.Value(TopicRegistry) == "" {
		return []string{a.translate("The model builds images: without a registry, it cannot be deployed.")}
	}
	return nil
}

// writeCluster adds the lines about images to the target of a cluster.
func (a Application) writeCluster(t *propertiesBuilder, d Draft) {
	if registry := d.Value(TopicRegistry); registry != "" {
		t.section("The nodes get the built images from here. Your docker login applies to the push.")
		t.set(targetkeys.Registry, registry)
	}

	if some, _ := a.clusterImages(d.Kind); some {
		t.section("Only these ports of the model can be published, so that of a database is not. Add others by number.")
		t.set(targetkeys.ClusterPorts, targetkeys.WebPorts)
	}
}
