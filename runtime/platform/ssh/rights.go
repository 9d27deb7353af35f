package ssh

import (
	"context"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/platform"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// warnWithoutSudo returns a warning if existing machines were created without sudo, although new machines would use it.
// resolved is the cache for resolveSecrets.
func (p *Provider) warnWithoutSudo(ctx context.Context, q platform.Placement, resolved map[string]string) []i18n.Text {
	misses := make([]bool, len(q.Machines))
	var work sync.WaitGroup
	for i, m := range q.Machines {
		properties := p.Properties(m, nil)
		hasPassword := properties[sshtarget.PasswordKey] != ""
		delete(properties, sshtarget.PasswordKey)
		if m.MachineID != "" && p.resolveSecrets(properties, resolved) {
			work.Go(func() { misses[i] = p.machines.MissesSudo(ctx, properties, m.MachineID, hasPassword) })
		}
	}

	work.Wait()
	var paths []string
	for i, m := range q.Machines {
		if misses[i] {
			paths = append(paths, m.Path)
		}
	}

	if paths == nil {
		return nil
	}

	return []i18n.Text{i18n.Textf("warning: these machines were created without sudo, and stay without it: %s; to "+
		"use sudo, remove all machines with %s, then deploy again", strings.Join(paths, ", "),
		shellword.Join("roboconf", "destroy", q.App, "-e", p.deployment.Origin.Environment))}
}
