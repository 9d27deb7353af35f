package edit

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// instantiateApp adds instances for the processes in added, except for the release job, and writes the schedules of the
// new tasks.
func (d *Draft) instantiateApp(p *program, added []string) error {
	if slices.Contains(added, webProcess) {
		if err := d.instantiateWeb(p); err != nil {
			return err
		}
	} else if have := len(d.instancesOf(p.component(webProcess))); p.Count > 0 && p.Count != have {
		return i18n.Errorf("%s has %d web processes already; change count: in its instances file", p.Name, have)
	}

	for _, name := range slices.Sorted(maps.Keys(p.Cron)) {
		if !slices.Contains(added, name) {
			return i18n.Errorf("%s is a task already; change its times in scheduler/", p.component(name))
		}
	}

	for _, name := range added {
		var err error
		switch {
		case p.Cron[name] != "":
			err = d.scheduleTask(p, name)
		case slices.Contains(p.manualProcesses, name):
			_, err = d.ensureMachineType([]string{p.component(name)})
		case image.IsInteractive(name):
			line := p.processes[slices.IndexFunc(p.processes, func(line process) bool { return line.name == name })]
			d.note("%s has no instance, because it needs a terminal; run it with: roboconf exec %s -- %s",
				name, webProcess, line.command)
		case name != webProcess && name != releaseProcess:
			var machine string
			if machine, err = d.ensureProcessMachine(p, name, 1); err == nil {
				err = d.instantiate(machine, instanceText(p.component(name), d.freeName(machine, kebabCase(name)), 1))
			}
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// instantiateWeb adds the instances of the web process. If another program already uses the load balancer, the new
// instances get a host name of their own.
func (d *Draft) instantiateWeb(p *program) error {
	machine, err := d.ensureProcessMachine(p, webProcess, p.Count)
	if err != nil {
		return err
	}

	count := 1
	if p.On != "" {
		count = p.Count
	}

	text := instanceText(p.component(webProcess), d.freeName(machine, webProcess), count)
	if p.Balancer != NoBalancer && d.hasBackends() { // otherwise the balancer would mix the requests of both programs
		host := kebabCase(p.Name) + ".localhost"
		text = strings.TrimSuffix(text, "}\n") + "\thost: " + host + ";\n}\n"
		d.note("the balancer serves another application too, so %s gets only the requests for its host, %s",
			p.Name, host)
	}

	return d.instantiate(machine, text)
}

// hasBackends reports whether the application has instances to which a load balancer can send requests.
func (d *Draft) hasBackends() bool {
	f := d.graph().Facet(backendFacet)
	return f != nil && slices.ContainsFunc(d.graph().Members(f), func(c *model.Component) bool {
		return len(d.instancesOf(c.Name)) > 0
	})
}

// ensureProcessMachine returns the path of the machine for a process, and adds the machine if it is missing. If it adds
// several replicas, it returns the path of the first. In the source form, all processes except the web process share
// one machine.
func (d *Draft) ensureProcessMachine(p *program, process string, count int) (string, error) {
	hosted := p.Name
	if p.Form == ImageForm {
		hosted = p.component(process)
	} else if process != webProcess {
		process = "work"
	}

	if p.On != "" {
		return d.prepareChosenMachine(p, hosted)
	}

	component, err := d.ensureMachineType([]string{hosted})
	if err != nil {
		return "", err
	}

	name := kebabCase(p.Name + "-" + process)
	if i := model.Find(d.Model().App.Instances, "/"+name); i != nil && i.Component == component {
		return "/" + name, nil
	}

	before := d.instancesOf(component)

	if err := d.instantiate("", instanceText(component, d.freeName("", name), count)); err != nil {
		return "", err
	}

	after := d.instancesOf(component)
	if at := slices.IndexFunc(after, func(path string) bool { return !slices.Contains(before, path) }); at >= 0 {
		return after[at], nil
	}

	return "", i18n.Errorf("the machine %s cannot be added: %w", name, d.verify())
}

// prepareChosenMachine returns the path of the machine that App.On names, after allowing the given component as a child
// of its type.
func (d *Draft) prepareChosenMachine(p *program, component string) (string, error) {
	on, machine, err := d.findMachine(p.On)
	if err != nil {
		return "", err
	}

	g := d.graph()
	other := slices.IndexFunc(machine.Children, func(i *model.Instance) bool {
		return !isA(g, g.Component(i.Component), p.Name)
	})
	switch {
	case p.Form != ImageForm:
	case other >= 0:
		return "", i18n.Errorf("%s has %s, and each new image of %s would replace that machine; leave out --on, "+
			"or use --form source", on, machine.Children[other].Component, p.Name)
	case p.Count > 1:
		return "", i18n.Errorf("the web processes of an image have one port, so they cannot share a machine; " +
			"leave out --on or --count, or use --form source")
	}

	return on, d.allowChildren(g.Component(machine.Component), []string{component})
}

// instanceText returns the source text of an instance block. It has a count property only if count is above one.
func instanceText(component, name string, count int) string {
	text := "instance of " + component + " {\n\tname: " + name + ";\n"
	if count > 1 {
		text += fmt.Sprintf("\tcount: %d;\n", count)
	}
	return text + "}\n"
}

// taskFiles returns the name of the command that runs a task, the path of the command's file, and the path of the
// task's schedule.
func taskFiles(app, process string) (command, script, job string) {
	command = kebabCase(app + "-" + process)
	return command, path.Join("commands", command+".commands"), path.Join("scheduler", command+".properties")
}

// scheduleTask writes the command that runs a task, and the scheduler job that calls it. The task gets no instance in
// the model, because every roboconf up would run that instance. In the image form, each run creates a machine, because
// a container has nothing to do without its program.
func (d *Draft) scheduleTask(p *program, process string) error {
	command, script, job := taskFiles(p.Name, process)
	name := kebabCase(process)
	var machine, created, create string
	if p.Form == ImageForm {
		component, err := d.ensureMachineType([]string{p.component(process)})
		if err != nil {
			return err
		}
		machine = "/" + d.freeName("", command)
		created = machine
		create = "create " + component + " as " + machine[1:] + "\n"
	} else {
		var err error
		if machine, err = d.ensureProcessMachine(p, process, 1); err != nil {
			return err
		}
		name = d.freeName(machine, name)
		created = machine + "/" + name
	}

	create += "create " + p.component(process) + " as " + name + " under " + machine
	parts := strings.NewReplacer("PATH", created, "CREATE", create, "TASK", machine+"/"+name)
	d.createIfMissing(script, parts.Replace(taskCommand))
	d.createIfMissing(job,
		fmt.Sprintf("job-name = %[1]s\ncommand-file-name = %[1]s\ncron = %[2]s\n", command, p.Cron[process]))
	d.note("%s runs at %s, and with: roboconf run %s", process, p.Cron[process], command)

	return nil
}

// taskCommand is the template of the command that runs a task once. scheduleTask replaces PATH, CREATE and TASK.
const taskCommand = `# Runs the task once. A run that failed has left its instance, with its output in roboconf logs.
if exists PATH undeploy all PATH
if exists PATH wait until PATH is not deployed for at most 1m
if exists PATH delete PATH
CREATE
deploy and start all PATH
wait until TASK is deployed and started for at most 15m
undeploy all PATH
wait until PATH is not deployed for at most 1m
delete PATH
`
