package setup

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// This file changes the files of an environment that moves. One atomic write of the environment's file begins, undoes
// or finishes a move. The other files are written before it and removed after it.

// MoveKinds returns the kinds of places that an environment can move to.
func MoveKinds() []Kind {
	return slices.DeleteFunc(Kinds(), func(k Kind) bool { return !k.offersServer() && !k.isCluster() })
}

// keptTopics are the questions that a move does not ask, because the environment keeps its answers.
var keptTopics = []target.Topic{
	TopicName, TopicLayout, TopicDomain, TopicBackup, TopicProtected, TopicAlerts, TopicHeartbeat, TopicExpires,
	TopicBudget,
}

// IsMoveTopic reports whether a move asks a question of a new environment.
func IsMoveTopic(topic target.Topic) bool { return !slices.Contains(keptTopics, topic) }

// placeKeys are the keys of an environment's file that describe its place, besides the targets.
var placeKeys = []string{
	targetkeys.OneServer, config.KeyManager, target.ManagerAddress, config.KeyMounts, "manager.programs",
	config.KeyMoved, config.KeyMovingFrom,
}

// MovePlan has the files with which an environment moves to a new place.
type MovePlan struct {
	// Old is the name of the environment that will stand for the old place.
	Old string
	// From and To are the environment at its current place and at the new one.
	From, To environment.Environment

	draft      Draft
	targetName string
	text       string
}

// MoveDraft returns the empty draft of a new place for an environment, and the answers that the environment gives.
func (a Application) MoveDraft(name string, kind Kind) (Draft, target.Answers, error) {
	e, err := environment.Read(a.Dir, name)
	if err != nil {
		return Draft{}, nil, err
	}

	switch {
	case !slices.Contains(MoveKinds(), kind):
		return Draft{}, nil, a.errorf(
			"an environment can move to a single server or a cluster, but not to %s", kind.Name)
	case e.Move.DeployedAs != "":
		return Draft{}, nil, a.errorf("%s is the old place of %s, and cannot be moved again", name, e.Move.DeployedAs)
	case !e.OneServer() && !target.InCluster(e.Target):
		return Draft{}, nil, a.errorf("%s has a server for each machine or runs on a container engine; only an "+
			"environment on a single server or in a cluster can be moved", name)
	case kind.isCluster() && strings.HasPrefix(target.ServerSettings(e.Target)[targetkeys.Backup], "/"):
		return Draft{}, nil, a.errorf("the backups of %s go to a folder of its server, which a cluster does not have; "+
			"first deploy it with backup = sftp://USER@HOST/DIR or s3://HOST/BUCKET", name)
	case e.Manager == (environment.Host{}):
		return Draft{}, nil, a.errorf("the manager of %s runs on this computer; only an environment whose manager "+
			"runs on its server or in its cluster can be moved", name)
	}

	answers := target.Answers{TopicName: name}
	if kind.offersServer() {
		answers[TopicLayout] = OneServer
	}
	if kind.isCloud() {
		answers[TopicExpires] = "never"
	}

	// The provider looks for what a domain needs, such as an ingress controller.
	if domain := target.ServerSettings(e.Target)[targetkeys.Domain]; domain != "" && kind.isCluster() {
		answers[TopicDomain] = domain
	}

	return Draft{Kind: kind, isMove: true}, answers, nil
}

// ForMove returns a draft to show to users, without the fields that a move does not ask for.
func (d Draft) ForMove() Draft {
	d.Fields = slices.DeleteFunc(slices.Clone(d.Fields), func(f Field) bool { return !IsMoveTopic(f.Topic) })
	return d
}

// describeMove returns the summary of a new place: what it costs, and what a cluster has or lacks.
func (a Application) describeMove(d Draft) (lines []string) {
	if d.Kind.isCloud() {
		lines = a.describeQuote(d.offer.quote)
	}

	return append(lines, a.describeCluster(d)...)
}

// PlanMove returns the files for the move of an environment to the place of a draft. It changes nothing.
func (a Application) PlanMove(name string, d Draft) (MovePlan, error) {
	if d.Err != nil {
		return MovePlan{}, d.Err
	}

	current, err := fs.ReadFile(a.files(), config.Path(config.Environments, name))
	if err != nil {
		return MovePlan{}, err
	}

	p := MovePlan{draft: d, Old: a.oldPlaceName(name, string(current))}
	if p.From, err = environment.Read(a.Dir, name); err != nil {
		return p, err
	}

	secrets := map[string]string{}
	for _, s := range d.offer.Settings {
		secrets[s.Key] = name
	}

	targetText := a.moveTargetText(p, secrets)
	p.targetName = a.moveTargetName(name+"-"+d.Kind.Name, targetText)
	p.text = a.movedText(string(current), p)

	files := fstest.MapFS{
		config.Path(config.Targets, p.targetName): {Data: []byte(targetText)},
		config.Path(config.Environments, name):    {Data: []byte(p.text)},
	}

	if p.To, err = readFrom(files, name); err != nil {
		return p, err
	}

	if p.To.Manager == (environment.Host{}) {
		return p, a.mistake(TopicManager, "name a host for the manager, because a move needs one at each place")
	}

	return p, nil
}

// oldPlaceName returns a free name for the old place of an environment, or the one that an interrupted start has taken.
func (a Application) oldPlaceName(name, current string) string {
	taken := slices.DeleteFunc(environment.List(a.Dir), func(other string) bool {
		text, _ := fs.ReadFile(a.files(), config.Path(config.Environments, other)) // An unreadable file keeps its name.
		return string(text) == a.oldPlaceText(name, current)
	})

	return freeName(name+"-old", taken)
}

// moveTargetName returns a free name for a target, or that of an unused target with the same text.
func (a Application) moveTargetName(preferred, text string) string {
	taken := slices.DeleteFunc(config.Names(a.files(), config.Targets), func(other string) bool {
		file := config.Path(config.Targets, other)
		existing, _ := fs.ReadFile(a.files(), file) // An unreadable file keeps its name.
		return string(existing) == text && !a.isUsed(file)
	})

	return freeName(preferred, taken)
}

// isUsed reports whether any environment has a file among its Files.
func (a Application) isUsed(file string) bool {
	return slices.ContainsFunc(environment.List(a.Dir), func(name string) bool {
		return slices.Contains(a.Files(name), file)
	})
}

// oldPlaceText returns the file for the old place: a first paragraph, then the file of the environment as it was.
func (a Application) oldPlaceText(name, current string) string {
	t := &propertiesBuilder{lang: a.Language}
	t.comment(
		"The place where %s ran before it was moved. Remove it with roboconf destroy and roboconf env remove.", name)
	t.set(config.KeyDeployedAs, name)

	return t.String() + "\n" + current
}

// movedText returns the file of the environment with the keys of the new place.
func (a Application) movedText(current string, p MovePlan) string {
	place := properties.Parse(a.environmentText(p.draft, p.targetName))
	oldTarget := properties.Parse(current).Value(config.KeyTarget)

	text := strings.ReplaceAll(
		current, config.Path(config.Targets, oldTarget), config.Path(config.Targets, p.targetName))
	text = properties.Set(text, config.KeyTarget, p.targetName)
	text = withoutLines(text, func(key string) bool {
		return slices.Contains(placeKeys, key) || strings.HasPrefix(key, config.KeyTarget+".")
	})

	t := &propertiesBuilder{lang: a.Language}
	t.WriteString(strings.TrimRight(text, "\r\n") + "\n\n")

	for _, key := range placeKeys {
		if value := place.Value(key); value != "" {
			t.set(key, value)
		}
	}

	isPublishMissing := p.draft.oneServer() && properties.Parse(current).Value(targetkeys.Publish) == ""
	if ports := numberedPorts(p.From); ports != "" && isPublishMissing {
		t.set(targetkeys.Publish, ports)
	}

	t.set(config.KeyMoved, a.Now().UTC().Format(time.RFC3339))
	t.set(config.KeyMovingFrom, p.Old)

	return t.String()
}

// withoutLines returns a properties file without some keys, and without the comment that introduces one-server.
func withoutLines(text string, drop func(key string) bool) string {
	file := properties.Parse(text)

	for _, entry := range slices.Backward(file.Entries) {
		if !drop(entry.Key) {
			continue
		}

		line := file.LineOf(entry)
		before := text[:line.Start]

		previous := strings.LastIndexByte(strings.TrimSuffix(before, "\n"), '\n') + 1
		if entry.Key == targetkeys.OneServer && strings.HasPrefix(before[previous:], "#") {
			before = before[:previous]
		}

		text = before + text[line.End:]
	}

	return text
}

// moveTargetText returns the file of the new target. A cluster publishes the ports that the server has published.
func (a Application) moveTargetText(p MovePlan, secrets map[string]string) string {
	text := a.targetText(p.draft, secrets)

	published := target.ServerSettings(p.From.Target)[targetkeys.Publish]
	if !p.From.OneServer() {
		published = numberedPorts(p.From)
	}

	if published == "" {
		return text
	}

	return properties.Set(text, targetkeys.ClusterPorts, targetkeys.WebPorts+", "+published)
}

// numberedPorts returns the ports that the target of a cluster publishes besides those of web servers.
func numberedPorts(e environment.Environment) string {
	ports := targetkeys.Items(e.Target[targetkeys.ClusterPorts])
	return strings.Join(slices.DeleteFunc(ports, func(port string) bool { return port == targetkeys.WebPorts }), ", ")
}

// readFrom reads an environment from files that are not in the project yet.
func readFrom(files fs.FS, name string) (environment.Environment, error) {
	dir, err := os.MkdirTemp("", "roboconf-move-")
	if err != nil {
		return environment.Environment{}, err
	}
	defer os.RemoveAll(dir)

	if err := os.CopyFS(dir, files); err != nil {
		return environment.Environment{}, err
	}

	return environment.Read(dir, name)
}

// BeginMove makes the environment name the new place, and adds an environment for the old one.
func (a Application) BeginMove(p MovePlan) error {
	name := p.From.Name
	file := config.Path(config.Environments, name)

	current, err := fs.ReadFile(a.files(), file)
	if err != nil {
		return err
	}

	secrets := map[string]string{}
	for _, s := range p.draft.offer.Settings {
		if !s.Secret {
			continue
		}

		if secrets[s.Key], err = a.storeSecret(name+"-"+p.draft.Kind.Name, s.Value); err != nil {
			return err
		}
	}

	for _, f := range []struct{ name, text string }{
		{config.Path(config.Targets, p.targetName), a.moveTargetText(p, secrets)},
		{config.Path(config.Environments, p.Old), a.oldPlaceText(name, string(current))},
	} {
		if err := createFile(a.path(f.name), f.text); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}

	_, _ = a.storePrices(p.draft.offer.quote) // A plan works without prices.
	return a.replaceFile(file, p.text)
}

// replaceFile replaces a file atomically, and keeps its permissions.
func (a Application) replaceFile(file, text string) error {
	info, err := os.Stat(a.path(file))
	if err != nil {
		return err
	}

	return atomicfile.Write(a.path(file), []byte(text), info.Mode().Perm())
}

// FinishMove records that the move of an environment is complete. The environment for the old place stays.
func (a Application) FinishMove(name string) error {
	file := config.Path(config.Environments, name)

	text, err := fs.ReadFile(a.files(), file)
	if err != nil {
		return err
	}

	return a.replaceFile(file, withoutLines(string(text), func(key string) bool { return key == config.KeyMovingFrom }))
}

// UndoMove gives an environment the file that it had before its open move, and removes the files of that move.
func (a Application) UndoMove(name string) error {
	e, err := environment.Open(a.Dir, name)
	if err != nil {
		return err
	}

	oldFile := config.Path(config.Environments, e.Move.From)

	oldText, err := fs.ReadFile(a.files(), oldFile)
	if err != nil {
		return err
	}

	// The first paragraph is that of oldPlaceText, unless a user has changed it.
	head, original, _ := strings.Cut(string(oldText), "\n\n")
	if entries := properties.Parse(head).Entries; len(entries) != 1 || entries[0].Key != config.KeyDeployedAs {
		original = withoutLines(string(oldText), func(key string) bool { return key == config.KeyDeployedAs })
	}

	if err := a.replaceFile(config.Path(config.Environments, name), original); err != nil {
		return err
	}

	if err := os.Remove(a.path(oldFile)); err != nil {
		return err
	}

	for _, file := range e.Files() {
		if !a.isUsed(file) {
			err = errors.Join(err, os.Remove(a.path(file)))
		}
	}

	return err
}
