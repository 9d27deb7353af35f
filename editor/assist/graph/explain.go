package graph

import (
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/syntax"
)

// explainProperty describes a property. It returns "" for an unknown property.
func (d *document) explainProperty(name string, owner syntax.Kind) string {
	if owner == syntax.Instance {
		return d.explainInstanceProperty(name)
	}

	facet := owner == syntax.Facet
	switch {
	case name == "children":
		return d.translate("What may be deployed on this: components, or facets that stand for all components that have " +
			"them. Sub-components may hold the same.")
	case name == "exports" && facet:
		return d.translate("The variables that every component with this facet publishes once it is started.")
	case name == "exports":
		return d.translate("The variables that an instance publishes once it is started. A value can be overridden in each " +
			"instance; `ip` is set by the platform.")
	case name == "extends" && facet:
		return d.translate("The facets whose exports and children this one takes over.")
	case facet:
		return ""
	}

	switch name {
	case "installer":
		return d.translate("The plug-in that runs the recipe of this component on its machine. `target` means that the " +
			"component is a machine. A component without installer inherits it from the one that it extends.")
	case "imports":
		return d.translate("The variables that this component needs from others. An instance starts only when another " +
			"instance exports each prefix that is not `(optional)`. It is updated when the values change.")
	case "facets":
		return d.translate("The roles of this component: it exports their variables, and can run wherever they are listed as children.")
	case "extends":
		return d.translate("The one component whose installer, exports, imports, facets and children this one takes over.")
	}

	return ""
}

// explainInstanceProperty describes a property of an instance.
func (d *document) explainInstanceProperty(name string) string {
	switch name {
	case "name":
		return d.translate("The name of the instance, unique beside its siblings. Together with those above it makes the " +
			"path, such as `/vm 1/tomcat`.")
	case "count":
		return d.translate("How many copies to make of this instance with all that runs on it. Each gets its number behind " +
			"the name: `vm1`, `vm2`.")
	case "channels":
		return d.translate("Labels of this instance, with commas between them. They have no meaning of their own.")
	case "instance-state":
		return d.translate("The state in which the instance was saved. The platform writes it; a model rarely does.")
	case "instance-data":
		return d.translate("What the platform remembers of this instance, as `key = value` pairs. A model rarely holds any.")
	}

	if syntax.IsData(name) {
		docker, _ := targetkeys.Find("docker")
		if k, known := targetkeys.Known(docker.Keys, name[len("data."):]); known {
			return d.translate(k.Does)
		}
		return d.translate("Private data of this instance, under the key behind the dot. No component imports it, " +
			"and `count` does not copy it.")
	}

	return ""
}

// explainInstaller describes an installer. It returns "" for an unknown installer.
func (d *document) explainInstaller(name string) string {
	switch strings.ToLower(name) {
	case "script":
		return d.translate("Runs the scripts of the recipe folder: `scripts/deploy.sh`, `start.sh`, `update.sh`, `stop.sh`, `undeploy.sh`.")
	case "puppet":
		return d.translate("Applies the Puppet module of the recipe folder. Each import must be named, rather than taken with `*`.")
	case "file":
		return d.translate("Downloads, copies, moves and deletes files, as `instructions.properties` in the recipe folder says.")
	case "logger":
		return d.translate("Only writes to the log what it would have to do. Good for trying a model out.")
	case model.MachineInstaller:
		return d.translate("The component is a machine: a target creates it, and an agent runs what is deployed on it.")
	}

	if file := d.Result.Installers[strings.ToLower(name)]; file != "" {
		return d.translate("An external installer: the agent calls %s with the operation as its argument.", code(file))
	}

	return ""
}

func (d *document) explainNetwork() string {
	return d.translate("The address of the machine. The platform sets it when the machine is there; " +
		"a value that is written in the model does not last.")
}

// explainRandom describes random[...] by its kind, or by its whole text.
func (d *document) explainRandom(kind string) string {
	if strings.Contains(strings.ToLower(kind), "secret") {
		return d.translate("A password is generated once for each instance. Only its agent and those of its importers get it.")
	}
	return d.translate("A free port is chosen for each instance when the application is created, from 10000 upwards, " +
		"unique on its machine. It never changes afterwards.")
}

// explainMeta describes a meta-variable (MOD-115).
func (d *document) explainMeta(name string) string {
	switch name {
	case "ROBOCONF_INSTANCE_NAME":
		return d.translate("Replaced by the name of the instance: `tomcat-a`.")
	case "ROBOCONF_INSTANCE_PATH":
		return d.translate("Replaced by the path of the instance: `/vm 1/tomcat-a`.")
	case "ROBOCONF_COMPONENT_NAME":
		return d.translate("Replaced by the name of the component: `Tomcat`.")
	case "ROBOCONF_CLEAN_INSTANCE_PATH":
		return d.translate("Replaced by the path of the instance, fit for a file name: `vm_1_tomcat_a`.")
	case "ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH":
		return d.translate("Replaced by the path of the instance from its end, fit for a file name: `tomcat_a_vm_1`.")
	}

	return ""
}

// instanceStates lists the states of an instance, in the order of the life cycle.
var instanceStates = []string{
	"not_deployed", "deploying", "deployed_stopped", "unresolved", "waiting_for_ancestor",
	"starting", "deployed_started", "stopping", "undeploying", "problem",
}

// explainState describes a state. It returns "" for an unknown state. Letter case does not matter (DSL-2.4).
func (d *document) explainState(state string) string {
	switch strings.ToLower(state) {
	case "not_deployed":
		return d.translate("Declared in the model; nothing exists on a machine.")
	case "deploying":
		return d.translate("The recipe is deploying, or the machine is being created.")
	case "deployed_stopped":
		return d.translate("The software is installed and does not run.")
	case "unresolved":
		return d.translate("It must start, and waits for an import.")
	case "waiting_for_ancestor":
		return d.translate("It must start, and waits for its parent.")
	case "starting":
		return d.translate("The recipe is starting it.")
	case "deployed_started":
		return d.translate("It runs, and what it exports is published.")
	case "stopping":
		return d.translate("What it exports is withdrawn, and the recipe is stopping it.")
	case "undeploying":
		return d.translate("The recipe is undeploying, or the machine is being terminated.")
	case "problem":
		return d.translate("The agent of the machine does not answer any more.")
	}

	return ""
}
