package edit

import (
	"context"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/source"
)

// FailoverPackage runs PostgreSQL as a cluster, and singleServerPackage as one server.
const (
	FailoverPackage     = "postgresql-ha"
	singleServerPackage = "postgresql"
)

// These are the components of both packages that run directly on a machine.
const (
	singleServer  = "PostgreSQL"
	clusterServer = "Patroni"
	clusterPeer   = "PatroniPeer"
)

// clusterSize is the number of members of a new cluster.
const clusterSize = 3

// clusterComponents has the component of a cluster that takes the place of each component of a single server.
var clusterComponents = map[string]string{
	singleServer:         clusterServer,
	"PostgreSQLDatabase": "PatroniDatabase",
	"PostgreSQLBackup":   "PatroniBackup",
	"PostgreSQLRestore":  "PatroniRestore",
}

// oldestToLeaveCluster is the first version of singleServerPackage that can take its data back from a cluster.
var oldestToLeaveCluster = packages.Version{Major: 1, Minor: 5}

// CanFailOver reports whether a service is a single server that AddFailover can turn into a cluster.
func (d *Draft) CanFailOver(s *services.Service) bool {
	return IsSingleServer(s) && d.isFromPackage(singleServer, singleServerPackage) && d.clusterServers() == nil
}

// IsSingleServer reports whether a service looks like the one server of the package postgresql.
func IsSingleServer(s *services.Service) bool {
	return s.Component == singleServer && len(s.Copies) == 1 && !s.External
}

func (d *Draft) isFromPackage(component, name string) bool {
	if d.graph().Component(component) == nil {
		return false
	}

	p := d.packageOf(component)
	return p != nil && p.Name == name
}

func (d *Draft) isClusterServer(component string) bool {
	return d.isFromPackage(clusterServer, FailoverPackage) && d.isSubtype(component, clusterServer)
}

// isPartOfCluster reports whether a service consists of the servers of the cluster, or of its etcd.
func (d *Draft) isPartOfCluster(s *services.Service) bool {
	return d.isClusterServer(s.Component) || d.isFromPackage(s.Component, FailoverPackage)
}

// clusterServers returns the paths of the servers of the application's cluster, or nil if it has none.
func (d *Draft) clusterServers() []string {
	if !d.isFromPackage(clusterServer, FailoverPackage) {
		return nil
	}

	return d.instancesOf(clusterServer)
}

// offerFailover refuses a second replica of a single server, and offers the cluster instead.
func (d *Draft) offerFailover(s *services.Service) error {
	return &FixableError{
		Reason: i18n.Textf("a second %s would not have the data of the first; for failover, make it a cluster with: "+
			"roboconf add %s", s.Name, FailoverPackage),
		Remedy:   i18n.Textf("Make %s a cluster of %d with automatic failover", s.Name, clusterSize),
		Fix:      func(ctx context.Context, d *Draft) error { return d.AddFailover(ctx, s.Name) },
		Replaces: true,
	}
}

// ensureServerPackage is like ensurePackage for a package whose server is wanted. Unless that server gets a machine of
// its own, PostgreSQL means the application's cluster, and a cluster is made of its single server.
func (d *Draft) ensureServerPackage(ctx context.Context, ref catalogue.Ref, s Service) (*catalogue.Package, error) {
	isBuiltin := ref.Kind == catalogue.FromProgram
	wantsExisting := s.On == "" && s.As == ""
	hasCluster := d.clusterServers() != nil
	singles := slices.DeleteFunc(slices.Clone(d.Services().Services), func(s services.Service) bool {
		return !d.CanFailOver(&s)
	})

	switch {
	case isBuiltin && ref.Location == singleServerPackage && wantsExisting && d.usesCluster():
		return d.Package(FailoverPackage)

	case !isBuiltin || ref.Location != FailoverPackage:

	case hasCluster && !wantsExisting:
		return nil, i18n.Errorf("an application can have one cluster, and this one has it at %s", d.clusterServers()[0])

	case wantsExisting && len(singles) > 1:
		return nil, i18n.Errorf("the application has several PostgreSQL servers; choose one with: "+
			"roboconf what-if --fix failover:%s", singles[0].Name)

	case wantsExisting && len(singles) == 1:
		if err := d.AddFailover(ctx, singles[0].Name); err != nil {
			return nil, err
		}
	}

	return d.ensurePackage(ctx, ref)
}

// usesCluster reports whether the first PostgreSQL server of the application is a member of a cluster.
func (d *Draft) usesCluster() bool {
	servers := d.instancesOf(singleServer)
	return servers != nil && slices.Contains(d.clusterServers(), servers[0])
}

// AddFailover turns a single PostgreSQL server into the first member of a cluster. The server keeps its path, and so
// its machine, its volumes and the passwords of its bindings.
func (d *Draft) AddFailover(ctx context.Context, name string) error {
	s, err := d.findService(name)
	if err != nil {
		return err
	}

	server := firstReplicaPath(s)
	if err := d.checkFailover(s); err != nil {
		return err
	}

	// A later version of that package only adds functions for the cluster, so it needs no confirmation.
	cautions := d.cautions
	p, err := d.ensurePackage(ctx, catalogue.Ref{Kind: catalogue.FromProgram, Location: FailoverPackage})
	if err != nil {
		return err
	}
	d.notes = append(d.notes, d.cautions[len(cautions):]...)
	d.cautions = cautions

	if err := d.convertServer(p, server); err != nil {
		return err
	}

	if err := d.addMembers(p, server); err != nil {
		return err
	}

	d.note("%s keeps its data, and becomes the first member", server)
	d.note("the next deployment restarts the database and its consumers; the standbys then copy its data")
	d.SetTitle(server, "%s is a cluster of %d, with automatic failover", name, clusterSize)
	d.question = i18n.Textf("Make %s a cluster?", name)

	return d.importWholeBindings(server)
}

// checkFailover returns the reason why a service cannot become a cluster, if there is one.
func (d *Draft) checkFailover(s *services.Service) error {
	if servers := d.clusterServers(); servers != nil {
		return i18n.Errorf("an application can have one cluster, and this one has it at %s", servers[0])
	}
	if !d.CanFailOver(s) {
		return i18n.Errorf("%s is not a single server of the package %s, so it cannot become a cluster",
			s.Name, singleServerPackage)
	}

	if have := d.Model().Package(singleServerPackage).Version; !have.Satisfies(oldestToLeaveCluster) {
		return i18n.Errorf("%s %s could not open the data again after a rollback; run roboconf packages upgrade, "+
			"deploy that, and try again", singleServerPackage, have)
	}

	c := s.Copies[0]
	if model.Parent(c.Path) != c.Machine {
		return i18n.Errorf("%s must run directly on a machine to become a member of a cluster", c.Path)
	}

	for _, child := range d.instance(c.Path).Children {
		if clusterComponents[child.Component] == "" {
			return i18n.Errorf("%s/%s is no binding of the package, so it cannot be copied to the other members; "+
				"move or remove it first", c.Path, child.Name)
		}
	}

	return nil
}

// convertServer gives a single server, its bindings and its commands the components of a cluster, and adds a peer to
// its machine.
func (d *Draft) convertServer(p *catalogue.Package, server string) error {
	machine := model.Parent(server)
	ed := &serviceEditor{Draft: d}
	ed.recordError(d.allowChildren(d.graph().Component(d.instance(machine).Component),
		[]string{clusterServer, clusterPeer}))

	ed.replaceComponents(server, clusterComponents)

	peer := machine + "/" + d.freeName(machine, "peer")
	ed.recordError(d.instantiate(machine, peerText(p.Example(), path.Base(peer))))

	for _, name := range []string{"folder", "backups"} {
		if value := d.ownValue(server, name); value != "" {
			ed.setProperty(peer, name, value)
		}
	}

	return ed.err
}

// replaceComponents gives a server, the instances on it and the commands that create its jobs other components.
func (ed *serviceEditor) replaceComponents(server string, replacements map[string]string) {
	paths := []string{server}
	for _, child := range ed.instance(server).Children {
		paths = append(paths, server+"/"+child.Name)
	}

	for _, at := range paths {
		i := ed.instance(at)
		if with, ok := replacements[i.Component]; ok {
			ed.applyEdits([]source.Edit{{Place: i.Place(i.Origin.Name), With: with}}, nil)
		}
	}

	var jobs []string
	for _, component := range slices.Sorted(maps.Keys(replacements)) {
		if ed.graph().Policy(component).Job {
			jobs = append(jobs, component, replacements[component])
		}
	}

	for _, file := range ed.commandsNaming(server) {
		ed.setText(file, strings.NewReplacer(jobs...).Replace(ed.text(file)))
	}
}

// peerText returns the source text of the peer in the example of the cluster, with another name.
func peerText(example catalogue.Example, name string) string {
	for _, i := range example.Instance(example.Machine).Children {
		if i.Component == clusterPeer {
			renamed := example.With([]source.Edit{{Place: i.Place(i.NameSpan), With: name}})
			text, _ := refactor.Text(renamed.Result, example.Machine+"/"+name) // a test adds the package
			return text
		}
	}

	return ""
}

// ownValue returns the value that an instance sets for a variable under any of its names, or "".
func (d *Draft) ownValue(at, name string) string {
	for _, o := range d.instance(at).Overrides {
		if _, local := model.SplitName(o.Name); local == name || o.Name == name {
			return o.Value
		}
	}

	return ""
}

// commandsNaming returns the files of the commands that contain a path.
func (d *Draft) commandsNaming(at string) []string {
	files, _ := fs.Glob(d.files, "commands/*.commands") // the pattern is valid

	return slices.DeleteFunc(files, func(file string) bool {
		return !slices.Contains(pathInText.FindAllString(d.text(file), -1), at)
	})
}
