package edit

import (
	"context"
	"io/fs"
	"slices"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
)

// refuseToResize refuses another number of members for a part of the cluster, and offers a single server instead.
func (d *Draft) refuseToResize(s *services.Service) error {
	server := d.Services().At(d.clusterServers()[0]).Name

	return &FixableError{
		Reason: i18n.Textf("%s is a part of a cluster, which needs its %d members for a quorum; more would add no capacity",
			s.Name, len(s.Copies)),
		Remedy:   i18n.Textf("Make %s a single server, without failover", server),
		Fix:      func(_ context.Context, d *Draft) error { return d.RemoveFailover(server) },
		Replaces: true,
	}
}

// RemoveFailover turns the first member of a cluster into a single server, and removes the other members.
func (d *Draft) RemoveFailover(name string) error {
	s, err := d.findService(name)
	if err != nil {
		return err
	}
	if s.Component != clusterServer || !d.isClusterServer(s.Component) {
		return i18n.Errorf("%s is not a cluster of the package %s", name, FailoverPackage)
	}

	server := firstReplicaPath(s)
	ed := &serviceEditor{Draft: d}
	for _, member := range d.otherMembers(server) {
		ed.removeCommands(d.commandsNaming(member))
		ed.removeWithEmptyMachine(member)
	}

	ed.removePeers()

	singleComponents := map[string]string{}
	for single, member := range clusterComponents { // any order: it is a map
		singleComponents[member] = single
	}

	ed.replaceComponents(server, singleComponents)
	for _, name := range []string{"replication", "api_port"} {
		ed.setProperty(server, name, "")
	}

	machine := d.graph().Component(d.instance(model.Parent(server)).Component)
	ed.recordError(d.allowChildren(machine, []string{singleServer}))

	d.caution("%s keeps the data, but no longer survives the loss of its machine", server)
	d.SetTitle(server, "%s is a single server", name)
	d.question = i18n.Textf("Make %s a single server?", name)

	return ed.err
}

// removePeers deletes what only the servers of the cluster need.
func (ed *serviceEditor) removePeers() {
	for _, peer := range ed.instancesOf(clusterPeer) {
		ed.removeWithEmptyMachine(peer)
	}
}

// removeWithEmptyMachine deletes an instance, and its machine if nothing else runs there.
func (ed *serviceEditor) removeWithEmptyMachine(at string) {
	if machine := model.Parent(at); ed.err == nil && len(ed.instance(machine).Children) == 1 {
		at = machine
	}

	ed.applyEdits(refactor.Delete(ed.Model(), at))
}

// removeCommands deletes the files of some commands, and the schedules that run them.
func (d *Draft) removeCommands(files []string) {
	schedules, _ := fs.Glob(d.files, "scheduler/*.properties") // the pattern is valid
	for _, schedule := range schedules {
		command := d.keyValue(schedule, "command-file-name")
		if slices.ContainsFunc(files, func(file string) bool { return stemOf(file) == stemOf(command) }) {
			d.removeFiles(schedule)
		}
	}

	d.removeFiles(files...)
}
