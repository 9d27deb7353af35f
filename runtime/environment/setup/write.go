package setup

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"
	"unicode"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/target"
)

// Changes describe what Write or Remove has done.
type Changes struct {
	Files []string // relative to the application
	Notes []string // what else the user should know
}

// Write writes the files of a draft, and stores its secrets. It overwrites nothing, and undoes its changes after an
// error.
func (a Application) Write(d Draft) (c Changes, err error) {
	name := d.Value(TopicName)

	if d.Err != nil {
		return c, d.Err
	}

	if err := a.CheckName(name); err != nil {
		return c, err
	}

	var undo []func() error
	defer func() {
		for i := len(undo) - 1; i >= 0 && err != nil; i-- {
			err = errors.Join(err, undo[i]())
		}
	}()

	secrets := map[string]string{} // the names of the secrets, by key
	for _, s := range d.offer.Settings {
		if !s.Secret {
			continue
		}

		secret, err := a.storeSecret(name+"-"+d.Kind.Name, s.Value)
		if err != nil {
			return Changes{}, err
		}

		secrets[s.Key], undo = secret, append(undo, func() error { return a.Secrets.Remove(secret) })
		c.Notes = append(c.Notes, a.translate("The value of %s is stored as the secret %s.", s.Key, secret))
	}

	urls := d.alertSecrets()
	for _, secret := range slices.Sorted(maps.Keys(urls)) {
		store, err := a.SecretsOf(name)
		if err == nil {
			err = store.Set(secret, urls[secret])
		}
		if err != nil {
			return Changes{}, err
		}

		undo = append(undo, func() error { return store.Remove(secret) })
		c.Notes = append(c.Notes, a.translate("The URL is stored as the secret %s of %s, not in the files.", secret, name))
	}

	targetName := freeName(name, config.Names(a.files(), config.Targets))
	for _, f := range []struct{ name, text string }{ // the target comes first, so that no environment lacks it
		{config.Path(config.Targets, targetName), a.targetText(d, secrets)},
		{config.Path(config.Environments, name), a.environmentText(d, targetName)},
	} {
		if err := createFile(a.path(f.name), f.text); err != nil {
			return Changes{}, i18n.Errorf("%s: %w", a.translate("write %s", f.name), err)
		}
		c.Files = append(c.Files, f.name)
		undo = append(undo, func() error { return os.Remove(a.path(f.name)) })
	}

	if file, err := a.storePrices(d.offer.quote); err != nil {
		c.Notes = append(c.Notes, err.Error())
	} else if file != "" {
		c.Files = append(c.Files, file)
	}

	return c, nil
}

// storeSecret stores a secret under the preferred name or, if that is taken, under a numbered variant.
func (a Application) storeSecret(preferred, value string) (name string, err error) {
	taken, err := a.Secrets.Names()
	if err != nil {
		return "", err
	}

	name = freeName(preferred, taken)
	return name, a.Secrets.Set(name, value)
}

// createFile writes a new file atomically. It fails if the file exists.
func createFile(file, text string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return err
	}

	draft, err := atomicfile.Create(filepath.Dir(file), 0o666)
	if err != nil {
		return err
	}
	defer draft.Discard()

	if _, err := draft.WriteString(text); err != nil {
		return err
	}

	if err := draft.Sync(); err != nil {
		return err
	}

	if os.Link(draft.Name(), file) == nil { // unlike a rename, this keeps an existing file
		return nil
	}

	if _, err := os.Lstat(file); err == nil {
		return fs.ErrExist
	}

	return draft.Commit(file) // some file systems have no links
}

// propertiesBuilder builds the text of a properties file.
type propertiesBuilder struct {
	strings.Builder
	lang diag.Language
}

// comment adds a translated comment line.
func (t *propertiesBuilder) comment(line i18n.Text, args ...any) {
	t.rawComment(locale.In(t.lang, line, args...))
}

// rawComment adds any text as one comment line, without translating it.
func (t *propertiesBuilder) rawComment(line string) {
	words := strings.FieldsFunc(line, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	t.WriteString("# " + strings.Join(words, " ") + "\n")
}

func (t *propertiesBuilder) set(key, value string) {
	t.WriteString(properties.Escape(javaprops.Encode(key, value, "")))
}

// section starts a group of lines with a blank line and a comment.
func (t *propertiesBuilder) section(line i18n.Text) {
	t.WriteString("\n")
	t.comment(line)
}

// targetText returns the content of the target's file. secrets has the names of its secrets, by key.
func (a Application) targetText(d Draft, secrets map[string]string) string {
	t := &propertiesBuilder{lang: a.Language}
	t.comment("Where the machines of %s come from. The editor completes the other keys.", d.Value(TopicName))
	t.set("handler", d.Kind.Handler)

	for _, s := range d.offer.Settings {
		if s.Comment != "" {
			t.rawComment(s.Comment)
		}
		if s.Secret {
			s.Value = secretReferenceTo(secrets[s.Key])
		}
		t.set(s.Key, s.Value)
	}

	a.writeCluster(t, d)

	if d.Kind.isCloud() {
		t.section("The manager connects to the machines, so they need not reach this host.")
		t.set(target.ConnectKey, target.ConnectSSH)
	}

	if d.Kind.hasFirewall() {
		t.comment("The addresses and networks that reach SSH and the published ports, separated by commas.")
		t.set(target.AllowKey, d.Value(TopicAllow))
	}

	return t.String()
}

// environmentText returns the content of the environment's file.
func (a Application) environmentText(d Draft, targetName string) string {
	t := &propertiesBuilder{lang: a.Language}
	t.comment("Deploy with: roboconf deploy %s", d.Value(TopicName))
	t.comment("The machines come from %s.", config.Path(config.Targets, targetName))
	t.set(config.KeyTarget, targetName)
	t.comment("If a release fails, the manager rolls back to the last good one.")
	t.set(config.KeyRollback, "true")

	if d.oneServer() {
		t.writeServer(d)
	} else if d.Kind.Handler == "docker" || d.Kind.isCluster() {
		t.comment("Each release has a copy of the mounted files of the project, and data stay apart from the lab.")
		t.set(config.KeyMounts, config.MountsCopy)
	}

	if d.Kind.isCluster() {
		t.writeSharedKeys(d, "The names of the application, with HTTPS. They must lead to the ingress controller.")
	}

	if !d.oneServer() && d.Kind.Handler == "docker" {
		t.writePageCheck()
	}

	if end := d.Value(TopicExpires); !isNever(end) {
		t.section("The machines are removed after this time, from the first push on. Delete both lines to keep them.")
		t.set(target.Expires, end)
		t.set(target.Expired, "remove")
	}

	if manager := d.managerHost(); manager != "" {
		t.section("The host of the manager. Rules act while yours is off.")
		t.set(config.KeyManager, manager)
	}

	if address := d.offer.ManagerAddress; address != "" && !d.oneServer() {
		t.section("The machines reach the manager here. Each deployment on its host needs a port of its own.")
		t.set(target.ManagerAddress, address)
	}

	if budget := d.Value(TopicBudget); budget != "" {
		t.section("The most that the machines may cost in a month. A plan above it is refused.")
		t.set(target.Budget, budget)
	}

	t.writeProtection(d)
	t.writeAlerts(d)

	return t.String()
}

// checkFiles checks the files of a draft as roboconf check would. The error is the first severe finding.
func (a Application) checkFiles(d Draft) (warnings []string, err error) {
	if allow := d.Value(TopicAllow); allow != "" {
		if _, err := targetkeys.ParseAllow(allow); err != nil || targetkeys.Items(allow) == nil {
			return nil, a.mistake(TopicAllow, "write IPv4 addresses or networks such as 203.0.113.0/24, not %q", allow)
		}
	}

	name := d.Value(TopicName)
	secrets := map[string]string{}
	for _, s := range d.offer.Settings {
		secrets[s.Key] = name
	}

	files := fstest.MapFS{
		config.Path(config.Targets, name):      {Data: []byte(a.targetText(d, secrets))},
		config.Path(config.Environments, name): {Data: []byte(a.environmentText(d, name))},
	}

	e, err := config.ReadEnvironment(files, name)
	if err != nil {
		return nil, err
	}

	t, err := config.ReadTarget(files, name, func() []*model.Instance { return nil })
	if err != nil {
		return nil, err
	}

	for _, v := range []*properties.Values{e.Values, t} {
		for _, p := range v.Problems {
			if p.Level() == diag.Severe {
				line, _ := v.File.At(p.Place.Span.Start)
				return nil, &Mistake{Topic: d.topicOf(line.Entry), text: p.Message(a.Language)}
			}
			warnings = append(warnings, p.Message(a.Language))
		}
	}

	return warnings, nil
}

// topicOf returns the topic of the question that a line of a file comes from, or "" if that is not known.
func (d Draft) topicOf(e properties.Entry) target.Topic {
	at := slices.IndexFunc(d.Fields, func(f Field) bool { return string(f.Topic) == e.Key })
	if at < 0 {
		at = slices.IndexFunc(d.Fields, func(f Field) bool { return f.Topic != TopicName && f.Value == e.Value })
	}

	if at < 0 {
		return ""
	}

	return d.Fields[at].Topic
}

// writePageCheck adds the line that keeps a version with a broken home page from being released.
func (t *propertiesBuilder) writePageCheck() {
	t.comment("A new version receives traffic only when this page answers without a server error.")
	t.set(targetkeys.WebCheck, "/")
}
