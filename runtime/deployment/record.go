package deployment

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Stored is stored before anything of a deployment exists. With it, everything can be removed from any folder, after
// any crash. It is the file site.json.
type Stored struct {
	Format      int           `json:"format"`
	Application               // the first one
	More        []Application `json:"more,omitempty"`   // that joined it
	Joined      int           `json:"joined,omitempty"` // how many ever did
	Domain      string        `json:"domain"`           // label of everything outside of the folder; name of the deployment
	Machines    platform.Kind `json:"machines"`
	// Environment is the name of the environment; "" for this host. Target has the properties of its target.
	Environment string            `json:"environment,omitempty"`
	Target      map[string]string `json:"target,omitempty"`
	Engine      string            `json:"engine,omitempty"` // address of the container engine, if machines are containers
	brokers.State
	Recipes  string      `json:"recipes"`
	Created  time.Time   `json:"created"`
	Accepted []api.Drift `json:"accepted,omitempty"` // changes of others that are not reported any more
	// name of the host of the deployment, because several hosts may share a home folder
	Host string `json:"host,omitempty"`

	Takeover   Takeover `json:"takeover,omitzero"`
	Superseded bool     `json:"superseded,omitempty"` // a manager that was restored elsewhere has its machines
}

// elsewhere returns an error if another host has the deployment.
func (f Record) elsewhere() error {
	here, err := os.Hostname()
	if err != nil || f.Host == "" || f.Host == here {
		return f.superseded()
	}
	return i18n.Errorf("the deployment of %s runs on the host %s; use roboconf there", f.Stored.Source, f.Host)
}

const (
	// format is the latest one, which was restored or superseded. Machines of clouds need format 3, several
	// applications and environments format 2. Others are stored as format 1, so that an earlier version can read them.
	format     = 4
	recordFile = "site.json"
	// recordCopy is a second record, with which a deployment can be named and removed when the first one is damaged.
	recordCopy = "site.copy.json"
	lockFile   = "lock"
)

// Record is what is stored about a deployment on this host and where, with one of its applications chosen.
//
// It is plain data. Its methods need only the record and the files that it leads to. A Handle adds the platforms and
// the brokers, and Running is the deployment inside its manager.
type Record struct {
	Dir string
	Stored
	Application

	// root is the folder of all deployments while a restore keeps Dir elsewhere. Otherwise it is empty.
	root string
}

// Root returns the folder for the deployments of a user: $XDG_STATE_HOME/roboconf/sites.
func Root(env func(string) string) (string, error) {
	state := env("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		home := env("HOME")
		if home == "" {
			own, err := os.UserHomeDir()
			if err != nil {
				return "", i18n.Errorf("find where deployments are kept: %w; set XDG_STATE_HOME", err)
			}
			home = own
		}
		state = filepath.Join(home, ".local", "state")
	}

	return filepath.Join(state, "roboconf", "sites"), nil
}

// folderFor returns the folder of the deployment that has the application of a source. If none has it: the deployment
// that a user names, by its name or that of an application in it; otherwise one that does not exist yet. Without a
// name, the application gets its own deployment in each environment.
func folderFor(root, domain, source, environment string) (string, error) {
	list, damaged, _ := Host{Root: root}.scan() // the caller reports a root that cannot be used
	for _, d := range damaged {
		if d.spare != nil { // its applications must not get a second deployment
			list = append(list, d.spare.each()...)
		}
	}

	named := filepath.Join(root, folderOf(cmp.Or(domain, In(source, environment))))
	for _, f := range list {
		if domain != "" && (f.Domain == domain || f.Name == domain) {
			named = f.Dir
		}
	}

	for _, f := range list {
		switch {
		case f.Source != source, f.Environment != environment:
		case domain != "" && f.Dir != named:
			return "", i18n.Errorf("up %s --domain %s: it runs in the deployment %s; roboconf down first",
				source, domain, f.Domain)
		default:
			return f.Dir, nil
		}
	}

	return named, nil
}

// In returns the name of an application in an environment, for Find: shop@staging.
func In(what, environment string) string {
	if environment == "" {
		return what
	}
	return what + "@" + environment
}

// Reference returns a name with which Find returns this deployment.
func (f Record) Reference() string { return In(f.Source, f.Environment) }

// SplitReference is the inverse of In. A folder that exists has its name, whatever that contains.
func SplitReference(what string) (application, environment string) {
	at := strings.LastIndexByte(what, '@')
	if _, err := os.Stat(what); err == nil || at < 0 || strings.ContainsRune(what[at:], filepath.Separator) {
		return what, ""
	}
	return what[:at], what[at+1:]
}

// checkDomain refuses names that are not readable as a part of others.
func checkDomain(name string) error {
	other := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}
	if len(name) > 40 || strings.ContainsFunc(name, other) ||
		strings.HasPrefix(name, ".") || strings.HasPrefix(name, "-") {
		return i18n.Errorf("name a deployment %q: use up to 40 letters, digits, dots, dashes and underscores, "+
			"not beginning with a dot or a dash", name)
	}

	return nil
}

// domainOf returns the name for what a deployment creates outside of its folder: containers, networks, queues. One
// engine or broker may serve several hosts, users and state folders, so all of them count. It is the same after a down,
// because volumes are found by it.
func domainOf(root, source string) string {
	// the name of the host could change, and the data of machines would be lost
	host, _ := os.ReadFile("/etc/machine-id")
	return readableName(source, string(host), root, source)
}

// newDomain returns the domain for the first deployment of an application.
func (o Options) newDomain(name, source string) string {
	if o.Platforms.Find(o.Machines).Restarts && o.Target[target.ManagerAddress] == "" {
		return ClusterDomain(name, o.Environment)
	}
	return domainOf(o.Root, cmp.Or(o.Domain, In(source, o.Environment)))
}

// ClusterDomain returns the domain of a deployment whose manager runs in its cluster. Every host computes the same, so
// the plan that is made before that manager exists has the same names and the same digest.
func ClusterDomain(name, environment string) string {
	return readableName(In(name, environment), name, environment)
}

// folderOf returns the name of the folder of a deployment below the root.
func folderOf(source string) string { return readableName(source, source) }

// readableName returns the name of an application folder with a hash of all parts.
func readableName(source string, apart ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(apart, "\x00")))

	plain := strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') {
			return r
		}
		return '-'
	}, strings.ToLower(filepath.Base(source)))

	plain = strings.Trim(plain[:min(len(plain), 30)], "-")
	return cmp.Or(plain, "site") + "-" + hex.EncodeToString(sum[:4])
}

// List returns the deployments, once for each application, sorted by name, then source. It also returns an error for
// those that cannot be read.
func (h Host) List() ([]Record, error) {
	list, damaged, err := h.scan()
	for _, d := range damaged {
		err = errors.Join(err, d)
	}
	return list, err
}

// scan is List with the deployments that cannot be read apart.
func (h Host) scan() (list []Record, damaged []*Damaged, err error) {
	root := h.Root
	entries, err := os.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, i18n.Errorf("read %s: %w", root, err)
	}

	for _, e := range entries {
		if !e.IsDir() || strings.HasSuffix(e.Name(), removal.Suffix) {
			continue
		}

		f, err := readFolder(filepath.Join(root, e.Name()))
		if d, ok := errors.AsType[*Damaged](err); ok {
			damaged = append(damaged, d)
		} else if err == nil { // otherwise it is being created or removed
			list = append(list, f.each()...)
		}
	}

	slices.SortFunc(list, func(x, y Record) int {
		return cmp.Or(strings.Compare(x.Name, y.Name), strings.Compare(x.Source, y.Source))
	})

	return list, damaged, nil
}

// each returns the folder with each of its applications.
func (f Record) each() (list []Record) {
	for _, a := range f.Applications() {
		f.Application = a
		list = append(list, f)
	}
	return list
}

// readFolder returns the deployment in a folder. Its error is fs.ErrNotExist if there is none, otherwise a *Damaged.
func readFolder(dir string) (Record, error) {
	f, err := readRecord(dir, recordFile)
	if err == nil {
		return f, nil
	}

	spare, spareErr := readRecord(dir, recordCopy)
	if errors.Is(err, fs.ErrNotExist) {
		if spareErr != nil {
			return Record{}, err
		}

		if f, err = readRecord(dir, recordFile); err == nil { // both were written just now
			return f, nil
		}

		if _, err := os.Stat(dir); err != nil { // both were removed just now
			return Record{}, err
		}
	}

	d := &Damaged{Dir: dir, reason: err}
	if spareErr == nil && !errors.Is(err, errNewer) {
		d.spare = &spare
	}

	return Record{Dir: dir}, d
}

var errNewer = i18n.Errorf("it was written by a newer roboconf; use that one")

func readRecord(dir, name string) (Record, error) {
	f := Record{Dir: dir}
	text, err := os.ReadFile(f.path(name))
	if err != nil {
		return f, err
	}

	switch err = json.Unmarshal(text, &f.Stored); {
	case f.Format > format:
		err = errNewer
	case err == nil && f.Domain == "":
		err = i18n.Errorf("it names no deployment")
	}

	if err != nil {
		return f, i18n.Errorf("read %s: %w", f.path(name), err)
	}

	f.Application = f.Stored.Application
	return f, nil
}

// Find returns a deployment by the folder of the application, the name of the application, or the name of the
// deployment. Deployments in environments are found by In. If that deployment cannot be read, the error is a *Damaged;
// others do not matter.
func (h Host) Find(what string) (Handle, error) {
	list, damaged, err := h.scan()
	if err != nil {
		return Handle{}, err
	}

	record, err := findIn(list, what)
	if err == nil {
		return h.Handle(record), nil
	}
	if !errors.Is(err, api.ErrNoDeployment) {
		return Handle{}, err
	}

	for _, d := range damaged {
		if d.is(what) {
			return Handle{}, d
		}
		err = i18n.Errorf("%w\nskipped: %v", err, d)
	}

	return Handle{}, err
}

// FindFolder is Find for the folder of an application only.
func (h Host) FindFolder(dir, environment string) (Handle, error) {
	source, err := absolute(dir)
	if err != nil {
		return Handle{}, err
	}
	return h.Find(In(source, environment))
}

func findIn(list []Record, what string) (Record, error) {
	what, environment := SplitReference(what)
	all := slices.Clone(list)

	list = slices.DeleteFunc(list, func(f Record) bool { return f.Environment != environment && f.Domain != what })
	if source, err := absolute(what); err == nil {
		for _, f := range list {
			if f.Source == source {
				return f, nil
			}
		}
	}

	// the model of this project, whatever others are called
	if what == image.ModelFolder && applicationName(what) != "" {
		return Record{}, notFound(what, environment, all)
	}

	var found []Record
	for _, f := range list {
		if f.Name == what || f.Domain == what {
			found = append(found, f)
		}
	}

	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return Record{}, i18n.Errorf("find %q: several deployments have that name, of %s; say which folder",
			what, sourceList(found))
	}

	return Record{}, notFound(what, environment, all)
}

// notFound returns api.ErrNoDeployment with the places where the application runs instead, or else the deployments that
// exist.
func notFound(what, at string, all []Record) error {
	source, _ := absolute(what) // "" is the source of none
	var places []i18n.Text
	for _, f := range all {
		switch {
		case f.Source != source && f.Name != what:
		case f.Environment == "":
			places = append(places, "on this host (leave out --at)")
		default:
			places = append(places, i18n.Textf("in %s (add --at %s)", f.Environment, shellword.Join(f.Environment)))
		}
	}

	err := i18n.Errorf("find %q: %w", In(what, at), api.ErrNoDeployment)
	switch {
	case len(places) > 0:
		return i18n.Errorf("%w; it runs %s", err, i18n.Join(" and ", places...))
	case at != "":
		return i18n.Errorf("%w%s%s; to deploy it: %s",
			err, expiryHint(source, at), loginHint(source, at), environment.PushCommand(what, at))
	case len(all) == 0:
		return i18n.Errorf("%w: nothing is deployed on this host; roboconf up DIR does that%s",
			err, environment.ElsewhereHint(source))
	}

	return i18n.Errorf("%w; there are those of %s%s", err, sourceList(all), environment.ElsewhereHint(source))
}

func sourceList(list []Record) string {
	names := make([]string, len(list))
	for i, f := range list {
		names[i] = f.Reference()
	}
	return strings.Join(names, ", ")
}

// absolute returns a folder without symbolic links, as far as it exists.
func absolute(dir string) (string, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return "", i18n.Errorf("find %s: %w", dir, err)
	}

	if real, err := filepath.EvalSymlinks(abs); err == nil {
		return real, nil
	}

	return abs, nil
}

// openFolder creates the folder of a deployment, or finds it, and locks it until unlock is called.
func openFolder(o Options, name, source string) (f Handle, unlock func(), err error) {
	f.Dir, err = folderFor(o.Root, o.Domain, source, o.Environment)
	if err != nil {
		return f, nil, err
	}

	if err := os.MkdirAll(f.Dir, 0o700); err != nil {
		return f, nil, i18n.Errorf("make the folder of the deployment: %w", err)
	}

	if unlock, err = lock(f.path(lockFile)); err != nil {
		return f, nil, i18n.Errorf("take the deployment of %s: %w", source, err)
	}

	f = o.Host().Handle(f.Record)

	known, err := o.Host().read(f.Dir)
	switch {
	case err == nil && known.elsewhere() != nil:
		unlock()
		return f, nil, known.elsewhere()
	case err == nil:
		if known.Record, err = known.with(name, source); err != nil {
			unlock()
		}
		return known, unlock, err
	case !errors.Is(err, fs.ErrNotExist):
		unlock()
		return f, nil, err
	}

	host, _ := os.Hostname() // without a name, hosts are not told apart
	f.Application = Application{Name: name, Source: source}
	f.Stored = Stored{Application: f.Application, Domain: o.newDomain(name, source), Host: host}

	return f, unlock, nil
}

// lock locks a file for this process, until unlock is called or the process ends.
func lock(file string) (unlock func(), err error) {
	f, err := filelock.Open(file)
	switch {
	case errors.Is(err, filelock.ErrLocked) && filelock.HolderSuspended(file):
		return nil, i18n.Errorf("process %s has it and %w, because it is suspended; continue it with kill -CONT %[1]s",
			filelock.Holder(file), api.ErrUnresponsive)
	case errors.Is(err, filelock.ErrLocked):
		return nil, i18n.Errorf("%w (process %s); wait until it is done, or end it", api.ErrHeld, filelock.Holder(file))
	case errors.Is(err, filelock.ErrRemoved):
		return nil, i18n.Errorf("%w: %w", api.ErrHeld, err)
	case err != nil:
		return nil, err
	}

	return func() { _ = f.Close() }, nil
}

// save stores the record atomically.
func (h Handle) save() error {
	h.Format = max(h.Format, h.Platform().Format, 1) // a version without this field can read format 1
	if h.Joined > 0 || h.Environment != "" {
		h.Format = max(h.Format, 2)
	}

	if h.Takeover.Term != 0 || h.Superseded {
		h.Format = max(h.Format, 4)
	}

	text, err := json.MarshalIndent(h.Stored, "", "  ")
	if err != nil {
		return i18n.Errorf("write the record of %s: %w", h.Name, err)
	}

	text = append(text, '\n')
	if err := writePrivate(h.path(recordFile), text); err != nil {
		return err
	}

	return writePrivate(h.path(recordCopy), text)
}

// writePrivate writes a file that only this user can read.
func writePrivate(file string, text []byte) error {
	if err := atomicfile.Write(file, text, 0o600); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}
	return nil
}

// path has a pointer receiver, because a copy of the record would race with its changes.
func (f *Record) path(names ...string) string {
	return filepath.Join(append([]string{f.Dir}, names...)...)
}

// MachinesDir returns the folder of the local machines.
func (f Record) MachinesDir() string { return platform.Deployment{Dir: f.Dir}.MachinesDir() }

// parentDir returns the folder that contains Dir, see Root.
func (f Record) parentDir() string { return filepath.Dir(f.Dir) }

// machineKey returns the key of the machine of an instance.
func (f *Record) machineKey(app string, st manager.Status) target.Key {
	return platform.Deployment{Domain: f.Domain}.Key(app, st)
}
