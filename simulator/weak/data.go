package weak

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator"
)

// dataStore describes how one replica of a service keeps its data.
type dataStore struct {
	volume         bool // the data outlive the machine
	guessed        bool
	replicated     bool
	disposable     bool // the data do not matter in this environment
	unsaved        Unsaved
	unsavedGuessed bool // unsaved is only a guess
}

// storeImage matches the official images of data stores. Their Dockerfiles declare a VOLUME.
var storeImage = regexp.MustCompile(`(^(docker\.io/)?(postgis/|valkey/)?|(^|/)library/)` +
	`(postgres|postgis|mysql|mariadb|mongo|redis|valkey|rabbitmq|cassandra|couchdb|influxdb|neo4j)(:|@|$)`)

// dataFolder matches the mounted folders of a project that contain data rather than code.
var dataFolder = regexp.MustCompile(`(data|uploads|media|storage|[/._-]db|\.sqlite3?)/?$|^/var/lib/`)

// dataFile matches an SQLite file, also within a URL, or a folder for uploads. One of its groups captures the path.
var dataFile = regexp.MustCompile(`(?i)sqlite[\w+]*:(?:///?)?([\w./-]{2,})|` +
	`(?:[= ]|file:)([\w./-]+\.sqlite3?|[\w.-]*/[\w./-]+\.db)(?:$|[ ?;])|` +
	`(?:uploads?|media)_(?:dir|folder|path|root)=([\w./-]+)$`)

// shellVariable matches a variable that the shell or .env will replace.
var shellVariable = regexp.MustCompile(`\$\{[^}]*\}|\$\w+`)

// dataOption matches the settings with which servers get the folder of their data.
var dataOption = regexp.MustCompile(`(--data-?dir|--dbpath|ETCD_DATA_DIR|PGDATA)\b`)

// findStores fills s.stores with the replicas that have, or probably have, data of their own.
func (s *Subject) findStores(files fs.FS, r *load.Result, disposable []string) {
	s.stores = map[string]dataStore{}
	g := s.App.Graph
	stateful := s.simOptions.Stateful(s.App)
	for _, service := range s.Services.Services {
		if service.Job || service.External || service.Elects { // a quorum only has data about the election
			continue
		}

		peers := slices.ContainsFunc(g.Imports(g.Component(service.Component)), func(i model.Import) bool {
			return services.Exports(g, service.Component, i.Prefix)
		})
		hinted := slices.Contains(stateful, service.Component) ||
			(service.Kind != "" && service.Kind != services.Cache) ||
			recipeMatches(files, r, g.Component(service.Component), "scripts", dataOption)
		for _, c := range service.Copies {
			machine := model.Find(s.App.Instances, c.Machine)
			if machine == nil {
				continue
			}

			st := dataStore{replicated: peers && len(service.Copies) > 1}
			st.disposable = slices.Contains(disposable, service.Component)

			st.volume = s.simOptions.StorageOf(machine) == simulator.KeptVolume
			st.guessed = !st.volume || len(machine.Children) > 1
			if folder := s.DataFolder(c); folder != "" {
				st.volume = slices.ContainsFunc(s.Volumes(machine), func(volume string) bool {
					_, mount, _ := strings.Cut(volume, ":")
					return model.Within(folder, path.Clean(mount))
				})
				st.guessed = !st.volume
			} else if s.usesDataDir(service.Name) {
				st.volume = false
				st.guessed = true
			}

			writes := slices.ContainsFunc(c.Parts, func(at string) bool {
				return slices.Contains(stateful, model.Find(s.App.Instances, at).Component)
			})
			if spec := r.Images[service.Component]; spec != nil {
				official := storeImage.MatchString(spec.Values[image.KeyImage])
				mounts := slices.ContainsFunc(spec.List(image.KeyVolumes), isDataMount)
				st.volume = st.volume || mounts || official
				st.guessed = st.guessed && !mounts
				if some, bare := findNamedData(spec, s.Volumes(machine)); some {
					writes = true
					st.volume = !bare
					st.guessed = st.guessed || bare
				}
			}

			if service.Cluster != nil && service.Cluster.SharesData() {
				writes = true
				st.guessed = false
			}

			st.unsaved, st.unsavedGuessed = s.unsavedOf(files, r, c)
			if st.volume || hinted || st.unsaved != "" || writes || s.DataFolder(c) != "" {
				s.stores[c.Path] = st
			}
		}
	}
}

// Persistent returns the components whose images keep their data in volumes, for simulator.Options.
func Persistent(r *load.Result) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Images)), func(component string) bool {
		spec := r.Images[component]
		if spec == nil {
			return true
		}

		if some, bare := findNamedData(spec, nil); some {
			return bare
		}

		return !storeImage.MatchString(spec.Values[image.KeyImage]) &&
			!slices.ContainsFunc(spec.List(image.KeyVolumes), isDataMount)
	})
}

// Volumes returns the items of machine.volumes for a machine. It uses the machine's own data, and falls back to its
// target.
func (s *Subject) Volumes(machine *model.Instance) []string {
	list, own := model.WithDockerNames(machine.Data)[model.DockerVolumes]
	if !own {
		list = model.WithDockerNames(s.simOptions.Targets[machine.Component])[model.DockerVolumes]
	}
	return image.Items(list)
}

// findNamedData reports whether the environment or the command of an image names data on its disk, and whether some of
// those data are outside of its mounts. The working folder is not known, so a relative path counts as being inside any
// mount with data.
func findNamedData(spec *image.Spec, volumes []string) (hasData, outsideMounts bool) {
	mounts := append(spec.List(image.KeyVolumes), volumes...)
	for _, key := range slices.Sorted(maps.Keys(spec.Values)) {
		found := dataFile.FindStringSubmatch(key + "=" + spec.Values[key])
		if found == nil || (key != image.KeyCommand && !strings.HasPrefix(key, image.KeyEnv)) ||
			strings.Contains(spec.Values[key], ":memory:") {
			continue
		}

		file := path.Clean(strings.Join(found[1:], ""))
		hasData = true
		outsideMounts = outsideMounts || !slices.ContainsFunc(mounts, func(mount string) bool {
			v, err := parseMount(mount)
			return err == nil && (model.Within(file, v.Target) || (!path.IsAbs(file) && isDataMount(mount)))
		})
	}

	return hasData, outsideMounts
}

// parseMount parses a mount, treating each variable in it as a folder.
func parseMount(mount string) (image.Volume, error) {
	return image.ParseVolume(shellVariable.ReplaceAllString(mount, "/variable"))
}

// isDataMount reports whether a mount is writable and probably contains data rather than code.
func isDataMount(mount string) bool {
	v, err := parseMount(mount)
	return err == nil && !v.ReadOnly && !strings.Contains(v.Target, "node_modules") &&
		(v.Kind != image.Bind || dataFolder.MatchString(v.Source) || dataFolder.MatchString(v.Target))
}

// DataFolder returns the data folder that a replica exports in the variable "folder", as server packages do, or "" if
// there is none.
func (s *Subject) DataFolder(c services.Copy) string {
	for _, v := range model.EffectiveExports(s.App.Graph, c.Path, model.Find(s.App.Instances, c.Path), "") {
		if _, name := model.SplitName(v.Name); name == "folder" && strings.HasPrefix(v.Value.Text, "/") {
			return v.Value.Text
		}
	}
	return ""
}

// HasData reports whether a service may have data of its own, even if this environment declares them disposable.
func (s *Subject) HasData(service *services.Service) bool {
	return slices.ContainsFunc(service.Copies, func(c services.Copy) bool {
		_, ok := s.stores[c.Path]
		return ok
	})
}

// HasBareData reports whether a replica of a service has data outside of volumes.
func (s *Subject) HasBareData(service services.Service) bool {
	return slices.ContainsFunc(service.Copies, func(c services.Copy) bool {
		st, ok := s.stores[c.Path]
		return ok && !st.volume
	})
}

// dataOf returns what a loss does to the data of the services that it affects.
func (s *Subject) dataOf(l Loss) (list []Data) {
	for _, name := range l.Services {
		copies := s.Services.Named(name).Copies
		clusterFate := fateInCluster(l, s.Services.Named(name).Cluster)

		for _, c := range copies {
			st, ok := s.stores[c.Path]
			if !ok || st.disposable || !l.affects(c) {
				continue
			}

			d := Data{Service: name, Fate: Lost, Guessed: st.guessed || l.Volumes != nil} // A network disk survives.
			switch {
			case clusterFate != "":
				d.Fate = clusterFate
			case l.Kind == Server && s.backupInterval > 0 && !s.NoBackupYet && (st.volume || s.usesDataDir(name)):
				d.Fate = SinceBackup
			case l.Kind == Process, l.Kind == Machine && st.volume && s.hosting[c.Machine] != onHost:
				d.Fate = Kept
				if st.unsaved != "" {
					d.Fate = SinceSave
					d.Unsaved = st.unsaved
					d.Guessed = st.unsavedGuessed
				}
			case st.replicated && slices.ContainsFunc(copies, func(c services.Copy) bool { return !l.affects(c) }):
				d.Fate = Replicated
			}

			list = append(list, d)
		}
	}

	return slices.Compact(list)
}

func (s *Subject) usesDataDir(service string) bool {
	return strings.Contains(s.App.Graph.Policy(s.Services.Named(service).Component).Run, "ROBOCONF_DATA_DIR")
}

// affects reports whether a loss includes a replica, or a part of it.
func (l Loss) affects(c services.Copy) bool {
	return l.includes(c.Path) || slices.Contains(c.Parts, l.Path)
}

// includes reports whether the instance at a path is the part that is lost, or runs on it.
func (l Loss) includes(path string) bool {
	if l.Kind == Host {
		return slices.ContainsFunc(l.Machines, func(machine string) bool { return model.Within(path, machine) })
	}

	return l.Kind == Server || model.Within(path, l.Path)
}
