package setup

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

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

// withDomainQuestion returns the questions of the handler. For a cluster it adds the question for the domain, before
// those that depend on it.
func withDomainQuestion(d Draft) []target.Question {
	questions := slices.Clone(d.offer.Questions)
	if !d.Kind.isCluster() {
		return questions
	}

	at := slices.IndexFunc(questions, func(q target.Question) bool { return q.Topic == target.TopicIngress })
	if at < 0 {
		at = len(questions)
	}

	return slices.Insert(questions, at, target.Question{Topic: TopicDomain, Optional: true})
}

// clusterQuestions returns the questions for the registry and the backups. The registry is optional, because scripts
// add the key afterwards.
func (a Application) clusterQuestions(k Kind, ownAnswers target.Answers) (questions []target.Question) {
	if !k.isCluster() {
		return nil
	}

	if some, _ := a.clusterImages(k); some || ownAnswers[TopicRegistry] != "" {
		questions = append(questions, target.Question{Topic: TopicRegistry, Optional: true})
	}

	return append(questions, target.Question{Topic: TopicBackup, Optional: true})
}

// checkCluster validates the answers that only a cluster needs, and those that it shares with one server.
func (a Application) checkCluster(d Draft, ownAnswers target.Answers) error {
	if !d.Kind.isCluster() {
		return nil
	}

	if strings.HasPrefix(ownAnswers[TopicBackup], "/") {
		return a.mistake(
			TopicBackup, "a cluster has no folder that outlives it; write sftp://USER@HOST/DIR or s3://HOST/BUCKET")
	}

	if d.isMove { // The environment keeps its domain and its backups.
		return a.checkRegistry(d)
	}

	return cmp.Or(a.checkRegistry(d), a.checkDomain(ownAnswers[TopicDomain]), a.checkBackup(ownAnswers[TopicBackup]))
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

// describeCluster returns the warnings for the summary about what a cluster lacks.
func (a Application) describeCluster(d Draft) (lines []string) {
	if _, built := a.clusterImages(d.Kind); built && d.Value(TopicRegistry) == "" {
		lines = append(lines, a.translate("The model builds images: without a registry, it cannot be deployed."))
	}

	for _, lack := range d.offer.Lacks {
		lines = append(lines, a.translate("Warning: %s.", lack))
	}

	return lines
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
