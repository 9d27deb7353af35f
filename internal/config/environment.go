package config

import (
	"io/fs"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
)

// MountsCopy is the value of KeyMounts that gives each release a copy of the mounted project files.
const MountsCopy = "copy"

// These are the keys of an environment that other files or the model must know. KeyTarget can be followed by a dot and
// an element of the model.
const (
	KeyTarget     = "target"
	KeyManager    = "manager"
	KeyDisposable = "disposable"
	KeyProtected  = "protected"
	KeyRollback   = "rollback"
	KeyMounts     = "mounts"
	ExportPrefix  = "export."
	BindPrefix    = "bind."

	KeyDeployedAs = "deployed-as"
	KeyMoved      = "moved"
	KeyMovingFrom = "moving-from"

	KeyListen      = "manager.listen"
	KeyURL         = "manager.url"
	KeyCertificate = "manager.tls.certificate"
	KeyTLSKey      = "manager.tls.key"
	KeyHistorical  = "manager.historical"

	keyAddress = "manager.address"
	keyExpired = "expired"
)

// Environment is the parsed file of an environment.
type Environment struct {
	*properties.Values
	// Targets maps an element of the model to the name of its target. The key "" stands for all other machines. Each of
	// these targets has a file.
	Targets map[string]string
}

// ReadEnvironment reads and checks the file of an environment. The findings of its targets are not included; see
// ReadTarget.
func ReadEnvironment(fsys fs.FS, name string) (Environment, error) {
	file := Path(Environments, name)
	f, err := parseFile(fsys, file)
	if err != nil {
		return Environment{}, err
	}

	schema := properties.Schema{Keys: schemaKeys(targetkeys.Environment), Unknown: diag.XEnvironmentName}
	for i, k := range schema.Keys {
		schema.Keys[i].Switch = k.Name == KeyProtected || k.Name == KeyRollback
	}

	e := Environment{Values: schema.Read(file, f), Targets: map[string]string{}}
	if e.Map[KeyTarget] == "" && !e.Misspelt(KeyTarget) {
		e.Note(e.Missing(KeyTarget), diag.Say("name a file of .roboconf/targets, without .properties"))
	}

	if entry, _ := f.Find(keyExpired); e.Valid(keyExpired) == "remove" && e.Valid(KeyProtected) == "true" {
		properties.Soften(e.Refuse(entry, diag.Say("it has no effect, because the environment is protected")))
	}

	for _, needs := range [][2]string{
		{KeyURL, KeyListen},
		{KeyHistorical, KeyListen},
		{KeyCertificate, KeyListen},
		{KeyCertificate, KeyTLSKey},
		{KeyTLSKey, KeyCertificate},
	} {
		value := e.Valid(needs[0])
		needed := needs[1]
		if value != "" && value != "false" && e.Map[needed] == "" && !e.Wrong(needed) && !e.Misspelt(needed) {
			e.Missing(needed)
			break
		}
	}

	checkVariables(e.Values)
	e.checkPasswords()
	entries := e.findTargets(Names(fsys, Targets))

	if e.Valid(targetkeys.OneServer) == "true" {
		e.checkOneServer(fsys, entries)
		return e, nil
	}

	// The keys of these maps are target names.
	handlers := map[string]string{}
	joining := map[string]bool{}
	for _, entry := range entries {
		if _, read := handlers[entry.Value]; !read {
			handlers[entry.Value], joining[entry.Value] = readHandler(fsys, entry.Value)
		}
	}

	if handler, _ := targetkeys.Find(handlers[e.Targets[""]]); handler.IsCluster() {
		e.checkInCluster(handler)
	} else {
		e.checkWithoutServer(handler.Name == dockerHandler)
	}

	e.checkHandlers(entries, handlers, joining)
	return e, nil
}

// findTargets fills e.Targets, and returns the entries that name valid targets. It adds a finding for each target that
// is not among known.
func (e Environment) findTargets(known []string) (entries []properties.Entry) {
	among := near.Among(known, nil)
	for _, entry := range e.File.Entries {
		element, own := strings.CutPrefix(entry.Key, KeyTarget+".")
		if !own {
			element = ""
		}

		switch isTarget := entry.Key == KeyTarget || strings.IndexAny(element, "@/") == 0; {
		case !isTarget, e.Wrong(entry.Key), e.Map[entry.Key] != entry.Value, entry.Value == "" && !own:

		case entry.Value == "":
			e.Missing(entry.Key)

		case slices.Contains(known, entry.Value):
			e.Targets[element] = entry.Value
			entries = append(entries, entry)

		default:
			p := e.Add(diag.XEnvironmentName, entry.ValueSpan, newDetail(diag.KindName, entry.Value))
			names := among.Names(entry.Value)
			if bare := strings.TrimSuffix(entry.Value, Ext); slices.Contains(known, bare) {
				names = []string{bare}
			}

			e.Suggest(p, entry.Value, names)

			if len(names) == 0 && len(known) > 0 {
				e.Note(p, diag.Say("there are %s", strings.Join(known, ", ")))
			} else if len(names) == 0 {
				e.Note(p, diag.Say("the file %s does not exist", Path(Targets, entry.Value)))
			}
		}
	}

	return entries
}

// readHandler returns the handler of a target in lower case. It returns "" if the target cannot be read, which
// ReadTarget reports. joins is set for a cloud whose machines connect to their manager.
func readHandler(fsys fs.FS, target string) (handler string, joins bool) {
	f, err := parseFile(fsys, Path(Targets, target))
	if err != nil {
		return "", false
	}

	h, _ := targetkeys.Find(f.Value(keyHandler))
	joins = h.IsCloud() && !strings.EqualFold(f.Value("connect"), "ssh")
	return strings.ToLower(targetkeys.WithoutAlias(f.Value(keyHandler))), joins
}

// checkHandlers adds findings for targets that cannot be combined, or that do not suit the location of the manager.
func (e Environment) checkHandlers(entries []properties.Entry, handlers map[string]string, joining map[string]bool) {
	uses := func(is func(handler string) bool) bool {
		return slices.ContainsFunc(entries, func(entry properties.Entry) bool { return is(handlers[entry.Value]) })
	}
	processes := uses(func(h string) bool { return h == localHandler })
	onlyContainers := !uses(func(h string) bool { return h != dockerHandler })
	remote := e.Valid(KeyManager) != "" && e.Valid(KeyManager) != LocalManager
	for _, entry := range entries {
		reason := diag.Say("its machines would be processes of the host of the manager; use hosts or a container engine")
		switch {
		case entry.Key != KeyTarget && (processes || onlyContainers):
			reason = diag.Say("several targets are only possible with hosts or clouds, and with containers beside those")
		case !remote || handlers[entry.Value] != localHandler:
			continue
		}
		e.Refuse(entry, reason)
	}

	joins := slices.ContainsFunc(entries, func(entry properties.Entry) bool { return joining[entry.Value] })
	if joins && !remote && !e.Wrong(KeyManager) && e.Map[keyAddress] == "" && !e.Misspelt(keyAddress) {
		// A simulation with prices does not need the address.
		properties.Soften(e.Missing(keyAddress))
	}
}

// IsCluster reports whether the main target of the environment is a cluster.
func (e Environment) IsCluster(fsys fs.FS) bool {
	name, _ := readHandler(fsys, e.Targets[""])
	handler, _ := targetkeys.Find(name)

	return handler.IsCluster()
}

// AlarmSettings returns the keys of a file that say where alerts go, with their values.
func AlarmSettings(file *properties.Values) map[string]string {
	settings := map[string]string{}
	for key, value := range file.Map {
		if strings.HasPrefix(key, targetkeys.AlarmPrefix) {
			settings[key] = value
		}
	}

	return settings
}
