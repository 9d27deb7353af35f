package deployment

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target"
)

// agentFile returns where the user keeps the agent for another processor than that of this host.
func (f Record) agentFile(processor string) string {
	return filepath.Join(filepath.Dir(filepath.Dir(f.Dir)), "agents", agentProgram+"-linux-"+processor)
}

// otherAgents returns the files of the agents for other processors, by processor. They need not exist.
func (f Record) otherAgents() map[string]string {
	files := map[string]string{}
	for _, processor := range append(join.Processors(), "arm") {
		if processor != runtime.GOARCH {
			files[processor] = f.agentFile(processor)
		}
	}
	return files
}

// agents returns the programs for new machines of clouds, by processor.
func (f Record) agents(own []byte) map[string][]byte {
	all := map[string][]byte{runtime.GOARCH: own}
	for _, processor := range join.Processors() {
		if text, err := os.ReadFile(f.agentFile(processor)); err == nil && processor != runtime.GOARCH { // a plan says which one is missing
			all[processor] = text
		}
	}
	return all
}

// missingAgents says for which new machines there is no agent. The machines are counted by the element that has their target.
func (f Record) missingAgents(ctx context.Context, clouds *cloud, machines map[string]int) (blockers []string, err error) {
	for element, properties := range target.Each(f.Target) {
		if machines[element] == 0 {
			continue
		}
		properties, err := ResolveSecrets(properties)
		if err != nil {
			return nil, err
		}
		processor, err := clouds.machines.Processor(ctx, properties)
		if err != nil {
			return nil, err
		}
		if processor == "" || processor == runtime.GOARCH || isFile(f.agentFile(processor)) {
			continue
		}
		if text := target.MissingAgent(processor, f.agentFile(processor)).Error(); !slices.Contains(blockers, text) {
			blockers = append(blockers, text)
		}
	}
	return blockers, nil
}
