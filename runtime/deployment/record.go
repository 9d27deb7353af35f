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
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Stored is the content of the file site.json. It is written before any other part of a deployment exists, so that
// everything can be removed from any folder and after any crash.
type Stored struct {
	Format      int           `json:"format"`
	Application               // the first application
	More        []Application `json:"more,omitempty"`   // the applications that joined later
	Joined      int           `json:"joined,omitempty"` // the number of applications that ever joined
	// Domain is the name of the deployment, and the label of all its resources outside of the folder.
	Domain   string        `json:"domain"`
	Machines platform.Kind `json:"machines"`
	// Environment is the name of the environment, or "" for this host. Target holds the properties of its targets.
	Environment string            `json:"environment,omitempty"`
	Target      map[string]string `json:"target,omitempty"`
	Engine      string            `json:"engine,omitempty"` // address of the container engine, if machines are containers
	brokers.State
	Recipes  string      `json:"recipes"`
	Created  time.Time   `json:"created"`
	Accepted []api.Drift `json:"accepted,omitempty"` // drifts that are no longer reported
	// Host is the name of the host that runs the deployment, because several hosts may share a home folder.
	Host string `json:"host,omitempty"`

	Takeover Takeover `json:"takeover,omitzero"`
	// Superseded is true if a manager that was restored elsewhere has taken over the machines.
	Superseded bool `json:"superseded,omitempty"`
}

// checkManagedHere returns an error if the deployment belongs to another host, or was superseded.
func (f Record) checkManagedHere() error {
	here, err := os.Hostname()
	if err != nil || f.Host == "" || f.Host == here {
		return f.checkNotSuperseded()
	}
	return i18n.Errorf("the deployment of %s runs on the host %s; use roboconf there", f.Stored.Source, f.Host)
}

const (
	// latestFormat is the newest format of the record, which restored and superseded deployments need. Cloud machines
	// need format 3. Environments and deployments with several applications need format 2. Other deployments are stored
	// as format 1, so that earlier versions can read them.
	latestFormat = 4
	recordFile   = "site.json"
	// recordCopyFile is a second copy of the record, with which a deployment can be identified and removed if
	// recordFile is damaged.
	recordCopyFile = "site.copy.json"
	lockFile       = "lock"
)

// Record is what is stored about a deployment on this host and where, with one of its applications selected.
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

// folderFor returns the folder of the deployment that contains the application in source. If there is none, it returns
// the folder of the deployment that domain names, by its own name or by the name of one of its applications, or else a
// folder that does not exist yet. Without a domain, the application gets its own deployment in each environment.
func folderFor(root, domain, source, environment string) (string, error) {
	list, damaged, _ := Host{Root: root}.scan() // The caller reports an unusable root.
	for _, d := range damaged {
		if d.recordCopy != nil { // Its applications must not get a second deployment.
			list = append(list, d.recordCopy.perApplication()...)
		}
	}

	named := filepath.Join(root, folderName(cmp.Or(domain, In(source, environment))))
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

// In returns the reference for an application in an environment, such as shop@staging, as Find accepts it.
func In(application, environment string) string {
	if environment == "" {
		return application
	}
	return application + "@" + environment
}

// Reference returns a name with which Find returns this deployment.
func (f Record) Reference() string { return In(f.Source, f.Environment) }

// SplitReference is the inverse of In. The name of an existing folder is never split, even if it contains an @.
func SplitReference(reference string) (application, environment string) {
	at := strings.LastIndexByte(reference, '@')
	if _, err := os.Stat(reference); err == nil || at < 0 || strings.ContainsRune(reference[at:], filepath.Separator) {
		return reference, ""
	}
	return reference[:at], reference[at+1:]
}

// checkDomain rejects deployment names that would not be readable as a part of other names.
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

// domainOf returns the name for the resources that a deployment creates outside of its folder: containers, networks and
// queues. One engine or broker may serve several hosts, users and state folders, so the name depends on all of them. It
// stays the same after a down, because volumes are found by it.
func domainOf(root, source string) string {
	// The host name is not used, because the data of machines would be lost if it changed.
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

// ClusterDomain returns the domain of a deployment whose manager runs in its cluster. Every host computes the same
// domain, so a plan that is made before that manager exists has the same names and the same digest.
func ClusterDomain(name, environment string) string {
	return readableName(In(name, environment), name, environment)
}

// folderName returns the name of a deployment's folder below the root.
func folderName(source string) string { return readableName(source, source) }

// readableName returns a sanitized form of the last element of source, followed by a short hash of hashParts.
func readableName(source string, hashParts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(hashParts, "\x00")))

	plain := strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') {
			return r
		}
		return '-'
	}, strings.ToLower(filepath.Base(source)))

	plain = strings.Trim(plain[:min(len(plain), 30)], "-")
	return cmp.Or(plain, "site") + "-" + hex.EncodeToString(sum[:4])
}

// List returns one record for each application of each deployment, sorted by name and then by source. If some
// deployments cannot be read, it returns the others together with an error.
func (h Host) List() ([]Record, error) {
	list, damaged, err := h.scan()
	for _, d := range damaged {
		err = errors.Join(err, d)
	}
	return list, err
}

// scan is like List, but returns the deployments that cannot be read separately.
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
		} else if err == nil { // Otherwise, the folder is being created or removed.
			list = append(list, f.perApplication()...)
		}
	}

	slices.SortFunc(list, func(x, y Record) int {
		return cmp.Or(strings.Compare(x.Name, y.Name), strings.Compare(x.Source, y.Source))
	})

	return list, damaged, nil
}

// perApplication returns one copy of the record for each application, with that application selected.
func (f Record) perApplication() (list []Record) {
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

	spare, spareErr := readRecord(dir, recordCopyFile)
	if errors.Is(err, fs.ErrNotExist) {
		if spareErr != nil {
			return Record{}, err
		}

		if f, err = readRecord(dir, recordFile); err == nil { // Both files were just written.
			return f, nil
		}

		if _, err := os.Stat(dir); err != nil { // Both files were just removed.
			return Record{}, err
		}
	}

	d := &Damaged{Dir: dir, reason: err}
	if spareErr == nil && !errors.Is(err, errNewer) {
		d.recordCopy = &spare
	}

	return Record{Dir: dir}, d
}

var errNewer = i18n.Errorf("it was written by a newer roboconf; use that one")

// readRecord reads the record of a deployment from the JSON file name in dir. It fails if the file has a newer format
// or names no domain. The result has its Dir even after an error.
func readRecord(dir, name string) (Record, error) {
	f := Record{Dir: dir}
	text, err := os.ReadFile(f.path(name))
	if err != nil {
		return f, err
	}

	switch err = json.Unmarshal(text, &f.Stored); {
	case f.Format > latestFormat:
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
// deployment. In builds the reference for a deployment in an environment. If the requested deployment cannot be read,
// the error is a *Damaged. Damage to other deployments does not matter.
func (h Host) Find(reference string) (Handle, error) {
	list, damaged, err := h.scan()
	if err != nil {
		return Handle{}, err
	}

	record, err := findRecord(list, reference)
	if err == nil {
		return h.Handle(record), nil
	}
	if !errors.Is(err, api.ErrNoDeployment) {
		return Handle{}, err
	}

	for _, d := range damaged {
		if d.matches(reference) {
			return Handle{}, d
		}
		err = i18n.Errorf("%w\nskipped: %v", err, d)
	}

	return Handle{}, err
}

// FindFolder is like Find, but only accepts the folder of an application.
func (h Host) FindFolder(dir, environment string) (Handle, error) {
	source, err := absoluteDir(dir)
	if err != nil {
		return Handle{}, err
	}
	return h.Find(In(source, environment))
}

// findRecord returns the record that a reference denotes, see Host.Find. It modifies list.
func findRecord(list []Record, reference string) (Record, error) {
	reference, environment := SplitReference(reference)
	all := slices.Clone(list)

	list = slices.DeleteFunc(list, func(f Record) bool { return f.Environment != environment && f.Domain != reference })
	if source, err := absoluteDir(reference); err == nil {
		for _, f := range list {
			if f.Source == source {
				return f, nil
			}
		}
	}

	// This reference means the model of the current project, even if another deployment has that name.
	if reference == image.ModelFolder && applicationName(reference) != "" {
		return Record{}, notFoundError(reference, environment, all)
	}

	var found []Record
	for _, f := range list {
		if f.Name == reference || f.Domain == reference {
			found = append(found, f)
		}
	}

	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return Record{}, i18n.Errorf("find %q: several deployments have that name, of %s; say which folder",
			reference, sourceList(found))
	}

	return Record{}, notFoundError(reference, environment, all)
}

// notFoundError returns api.ErrNoDeployment with the environments in which the application runs instead, or else with
// the command that starts it.
func notFoundError(reference, environmentName string, all []Record) error {
	source, _ := absoluteDir(reference) // After an error, source is empty and matches no deployment.
	var places []i18n.Text
	for _, f := range all {
		switch {
		case f.Source != source && f.Name != reference:
		case f.Environment == "":
			places = append(places, "on this computer (leave out -e)")
		default:
			places = append(places, i18n.Textf("in %s (add -e %s)", f.Environment, shellword.Join(f.Environment)))
		}
	}

	name := DisplayName(reference)
	running := i18n.Join(" and ", places...)

	switch {
	case len(places) > 0 && environmentName == "":
		return api.ErrNoDeployment.Errorf("%s is not running on this computer, but it runs %s", name, running)
	case len(places) > 0:
		return api.ErrNoDeployment.Errorf("%s is not deployed in %s, but it runs %s", name, environmentName, running)
	case environmentName != "":
		return api.ErrNoDeployment.Errorf("%s is not deployed in %s%s%s. Deploy it with `%s`.",
			name, environmentName, expiryHint(source, environmentName), loginHint(source, environmentName),
			environment.PushCommand(reference, environmentName))
	case !isMissing(filepath.Join(reference, "descriptor")):
		return NotRunningError(reference)
	case len(all) == 0:
		return api.ErrNoDeployment.Errorf("%s is not running, and neither is any other application", name)
	}

	return api.ErrNoDeployment.Errorf("%s is not running; these applications are: %s", name, sourceList(all))
}

// NotRunningError returns api.ErrNoDeployment for the application in a folder, with the command that starts it.
func NotRunningError(dir string) error {
	return api.ErrNoDeployment.Errorf("%s is not running. Start it with `%s`%s.",
		DisplayName(dir), environment.UpCommand(dir), environment.ElsewhereHint(dir))
}

// DisplayName returns the name under which users know the application that a folder or a name refers to.
func DisplayName(reference string) string {
	// Only the descriptor is read, because every search for a deployment that does not exist comes here.
	text, _ := os.ReadFile(filepath.Join(reference, "descriptor", "application.properties"))
	if name := properties.Parse(string(text)).Value("name"); name != "" {
		return name
	}

	if dir, err := filepath.Abs(reference); err == nil && reference == "." {
		return filepath.Base(dir)
	}

	return reference
}

func sourceList(list []Record) string {
	names := make([]string, len(list))
	for i, f := range list {
		names[i] = f.Reference()
	}
	return strings.Join(names, ", ")
}

// absoluteDir returns the absolute path of a folder. If the folder exists, symbolic links are resolved.
func absoluteDir(dir string) (string, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return "", i18n.Errorf("find %s: %w", dir, err)
	}

	if real, err := filepath.EvalSymlinks(abs); err == nil {
		return real, nil
	}

	return abs, nil
}

// openFolder finds or creates the folder of a deployment, and locks it until unlock is called.
func openFolder(o Options, name, source string) (f Handle, unlock func(), err error) {
	f.Dir, err = folderFor(o.Root, o.Domain, source, o.Environment)
	if err != nil {
		return f, nil, err
	}

	if err := os.MkdirAll(f.Dir, 0o700); err != nil {
		return f, nil, i18n.Errorf("make the folder of the deployment: %w", err)
	}

	if unlock, err = acquireLock(f.path(lockFile)); err != nil {
		return f, nil, i18n.Errorf("take the deployment of %s: %w", source, err)
	}

	f = o.Host().Handle(f.Record)

	known, err := o.Host().readHandle(f.Dir)
	switch {
	case err == nil && known.checkManagedHere() != nil:
		unlock()
		return f, nil, known.checkManagedHere()
	case err == nil:
		if known.Record, err = known.withApplication(name, source); err != nil {
			unlock()
		}
		return known, unlock, err
	case !errors.Is(err, fs.ErrNotExist):
		unlock()
		return f, nil, err
	}

	host, _ := os.Hostname() // Without a name, hosts are not distinguished.
	f.Application = Application{Name: name, Source: source}
	f.Stored = Stored{Application: f.Application, Domain: o.newDomain(name, source), Host: host}

	return f, unlock, nil
}

// acquireLock locks a file until unlock is called or the process exits. It does not wait for another holder.
func acquireLock(file string) (unlock func(), err error) {
	f, err := filelock.Open(file)
	switch {
	case errors.Is(err, filelock.ErrLocked) && filelock.HolderSuspended(file):
		return nil, i18n.Errorf("process %s has it and %w, because it is suspended; continue it with kill -CONT %[1]s",
			filelock.Holder(file), api.ErrUnresponsive)
	case errors.Is(err, filelock.ErrLocked):
		return nil, i18n.Errorf("%w (process %s); wait until it is done, or stop it",
			api.ErrHeld, filelock.Holder(file))
	case errors.Is(err, filelock.ErrRemoved):
		return nil, i18n.Errorf("%w: %w", api.ErrHeld, err)
	case err != nil:
		return nil, err
	}

	return func() { _ = f.Close() }, nil
}

// save stores the record atomically.
func (h Handle) save() error {
	// Versions that do not know this field can read format 1.
	h.Format = max(h.Format, h.Platform().Format, 1)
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

	return writePrivate(h.path(recordCopyFile), text)
}

// writePrivate writes a file that only this user can read.
func writePrivate(file string, text []byte) error {
	if err := atomicfile.Write(file, text, 0o600); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}
	return nil
}

// path returns the path of a file in the folder of the deployment. It has a pointer receiver, because copying the
// record would race with changes to it.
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
