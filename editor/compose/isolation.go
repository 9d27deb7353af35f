package compose

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// convertIsolation sets the recipe keys of a service from its networks, its dropped capabilities and its hooks.
func (c *conversion) convertIsolation(s *service) {
	c.convertNetworks(s)
	c.noteEngineSocket(s)

	if !c.source.EarlierModel {
		s.setNonEmpty(image.KeyCapDrop, formatList(s.CapDrop))
		c.convertPostStart(s)
		return
	}

	if len(s.CapDrop) > 0 {
		c.noteEarlierModel(s.Name, "cap_drop")
	}
	if len(s.PostStart) > 0 {
		c.noteEarlierModel(s.Name, "post_start")
	}
}

// noteEarlierModel reports a key that would change what an existing model does.
func (c *conversion) noteEarlierModel(service, key string) {
	c.note(service, Left, key, "left out of this model; roboconf init --reset creates a model that keeps it")
}

// convertPostStart sets the recipe keys of a service from its Compose key "post_start".
func (c *conversion) convertPostStart(s *service) {
	for index, hook := range s.PostStart {
		name := strconv.Itoa(index + 1)

		var command, env []string
		for _, word := range hook.Command {
			command = append(command, escapeDollars(word))
		}

		for _, variable := range sortedKeys(hook.Environment) {
			value := "${" + variable + "}"
			if written := hook.Environment[variable]; written != nil {
				value = escapeDollars(*written)
			}
			env = append(env, variable+"="+value)
		}

		s.setKey(image.KeyPostStart+name, jsonArray(command))
		s.setNonEmpty(image.KeyPostStartUser+name, hook.User)
		s.setNonEmpty(image.KeyPostStartWorkdir+name, hook.WorkingDir)
		s.setNonEmpty(image.KeyPostStartEnv+name, formatList(env))

		if hook.Privileged {
			c.note(s.Name, Left, "post_start", "privileged is left out, so the command has the capabilities of the service")
		}
	}
}

// noteEngineSocket reports what a service that mounts the socket of the engine will not find there.
func (c *conversion) noteEngineSocket(s *service) {
	isSocket := func(mount string) bool {
		return slices.ContainsFunc(strings.Split(mount, ":"), func(part string) bool {
			name := path.Base(strings.TrimSuffix(part, "}"))
			return name == "docker.sock" || name == "podman.sock"
		})
	}

	if slices.ContainsFunc(s.mounts, isSocket) {
		c.note(s.Name, Changed, "volumes", "through the socket of the engine, it sees the labels, health, output and "+
			"plain variables of the services, but not their secrets or the labels of Compose; "+
			"containers and networks have other names, so container_name only works as a host name")
	}
}
