package simulator

import (
	"net/netip"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/replicas"
)

// anyAddress stands for the address of each load balancer.
var anyAddress = netip.AddrPortFrom(netip.IPv4Unspecified(), 0)

// foldImports returns imports as the program of an instance sees them, with one import for the replicas of a service.
// The result only serves for comparisons.
func (i *instance) foldImports(imports []agent.Imports) []agent.Imports {
	r := agent.Run{View: agent.View{Component: i.Declared.Component, Exports: i.StartedWith, Imports: imports}}

	var folded []replicas.Folded
	for _, s := range replicas.Find(&r.View) {
		folded = append(folded, replicas.Folded{Service: s.Comparable(), Address: anyAddress})
	}

	if folded == nil {
		return imports
	}

	return replicas.Fold(r, folded).View.Imports
}

// onlyReplicasDiffer reports whether the program of an instance needs no update in order to use some imports.
func (i *instance) onlyReplicasDiffer(imports []agent.Imports) bool {
	return sameImports(i.foldImports(i.applied), i.foldImports(imports))
}

// isBalanced reports whether an instance calls an exporter through the load balancer of its machine.
func (i *instance) isBalanced(from agent.Import) bool {
	_, isReplica := replicas.Parse(from)
	return isReplica && replicas.MayFold(i.Declared.Component, i.StartedWith, from.Prefix)
}
