package kubernetes

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// oneUnit is the usage of one object. All amounts in this file are in thousandths.
const oneUnit = 1000

// checkQuotas compares the sum of the new objects with the quotas, because each dry run only checks one object.
func (r *review) checkQuotas(ctx context.Context) error {
	quotas, err := kubeapi.List[kubeapi.ResourceQuota](ctx, r.client, kubeapi.Selector{})
	exceeded := false
	for _, q := range quotas {
		needs := map[string]int64{}
		for _, it := range r.items {
			if it.stored == nil && countsAgainst(q.Spec, it.object) {
				addUsage(needs, it.object)
			}
		}

		for _, name := range slices.Sorted(maps.Keys(q.Spec.Hard)) {
			if left := max(0, q.Spec.Hard[name].Milli()-q.Status.Used[name].Milli()); needs[name] > left {
				exceeded = true
				r.block("",
					"the quota %s has %s of %s %s left, but the plan needs %s; ask for less%s, or have it raised",
					q.Name, toQuantity(name, left), q.Spec.Hard[name], name,
					toQuantity(name, needs[name]), keyForResource(name))
			}
		}
	}

	for _, it := range r.items { // a refused pod lacks the defaults of a LimitRange, so the sum may miss it
		if !exceeded && kubeapi.ReasonOf(it.err) == kubeapi.OverQuota {
			r.block(it.subject, "%s", reasonOf(it.err))
		}
	}

	return err
}

// keyForResource names the property that sets the usage of a resource, if there is one.
func keyForResource(name string) i18n.Text {
	return map[string]i18n.Text{
		"storage": " with machine.volume-size.NAME", "memory": " with engine.memory", "cpu": " with engine.cpus",
	}[name[strings.LastIndex(name, ".")+1:]]
}

func toQuantity(name string, milli int64) kubeapi.Quantity {
	if strings.HasSuffix(name, "memory") || strings.HasSuffix(name, "storage") {
		return kubeapi.Bytes(milli / oneUnit)
	}
	return kubeapi.Milli(milli)
}

// addUsage adds the usage of an object to sum, under the names of pkg/quota/v1/evaluator/core in Kubernetes.
func addUsage(sum map[string]int64, o kubeapi.Object) {
	kind := o.Resource()
	sum[kind.Plural] += oneUnit
	sum[strings.TrimSuffix("count/"+kind.Plural+"."+kind.Group, ".")] += oneUnit
	switch o := o.(type) {
	case *kubeapi.StatefulSet:
		sum["count/controllerrevisions.apps"] += oneUnit

	case *kubeapi.Pod:
		for _, c := range o.Spec.Containers {
			for name, q := range c.Resources.Requests {
				sum[name] += q.Milli()
				sum["requests."+name] += q.Milli()
			}

			for name, q := range c.Resources.Limits {
				sum["limits."+name] += q.Milli()
			}
		}

	case *kubeapi.Service:
		if o.Spec.Type == loadBalancer {
			sum["services.loadbalancers"] += oneUnit
		}
		if o.Spec.Type == loadBalancer || o.Spec.Type == nodePort {
			sum["services.nodeports"] += oneUnit * int64(len(o.Spec.Ports))
		}

	case *kubeapi.PersistentVolumeClaim:
		size := o.Spec.Resources.Requests["storage"].Milli()
		class := o.Spec.StorageClassName + ".storageclass.storage.k8s.io/"
		sum["requests.storage"] += size
		sum[class+"requests.storage"] += size
		sum[class+kind.Plural] += oneUnit
	}
}

// countsAgainst reports whether an object counts against a quota.
func countsAgainst(q kubeapi.QuotaSpec, o kubeapi.Object) bool {
	scopes := slices.Clone(q.ScopeSelector.MatchExpressions)
	for _, name := range q.Scopes {
		scopes = append(scopes, kubeapi.Scope{ScopeName: name, Operator: "Exists"})
	}

	pod, ok := o.(*kubeapi.Pod)
	return !slices.ContainsFunc(scopes, func(s kubeapi.Scope) bool { return !ok || !inScope(s, pod) })
}

func inScope(s kubeapi.Scope, pod *kubeapi.Pod) bool {
	reserves := slices.ContainsFunc(pod.Spec.Containers, func(c kubeapi.Container) bool {
		return c.Resources.Requests["cpu"]+c.Resources.Requests["memory"] != ""
	})
	switch s.ScopeName {
	case "BestEffort":
		return !reserves
	case "NotBestEffort":
		return reserves
	case "PriorityClass":
		return satisfies(pod.Spec.PriorityClassName, pod.Spec.PriorityClassName != "", s.Operator, s.Values)
	}

	return s.ScopeName == "NotTerminating"
}

// satisfies evaluates a requirement of a selector. An unknown operator counts as satisfied.
func satisfies(value string, exists bool, operator string, values []string) bool {
	switch operator {
	case "In", "NotIn":
		return (exists && slices.Contains(values, value)) == (operator == "In")
	case "Exists", "DoesNotExist":
		return exists == (operator == "Exists")
	}
	return true
}
