package kubeapi

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
)

func rule(group, resources, verbs string) Rule {
	return Rule{APIGroups: []string{group}, Resources: strings.Fields(resources), Verbs: strings.Fields(verbs)}
}

// BudgetRules returns the permissions for disruption budgets, without which machines still work.
func BudgetRules() []Rule {
	return []Rule{rule("policy", "poddisruptionbudgets", "get list create patch delete")}
}

// IngressRules returns the permissions that only an environment with a domain needs.
func IngressRules() []Rule {
	return []Rule{
		rule("apps", "deployments", "get list create patch delete"),
		rule(NetworkingGroup, "ingresses", "get list create patch delete"),
	}
}

// OptionalRules returns the permissions beyond Rules that some features need. A Role from an earlier release lacks
// them.
func OptionalRules() []Rule { return slices.Concat(BudgetRules(), IngressRules()) }

// Rules returns the permissions that the handler needs in its namespace.
func Rules() []Rule {
	return []Rule{
		rule("apps", "statefulsets", "get list create patch delete"),
		rule("", "secrets services persistentvolumeclaims", "get list create patch delete"),
		rule("", "pods", "get list create delete"), // a dry run needs create
		rule("", "pods/exec", "get create"),
		rule("", "pods/log", "get"),
		rule("", "events resourcequotas", "list"),
	}
}

// access is a verb on a kind of object.
type access struct {
	Namespace   string `json:"namespace"`
	Verb        string `json:"verb"`
	Group       string `json:"group,omitempty"`
	Resource    string `json:"resource"`
	Subresource string `json:"subresource,omitempty"`
}

type accessReview struct {
	Meta `json:"metadata"`
	Spec struct {
		Access access `json:"resourceAttributes"`
	} `json:"spec"`
	Status struct{ Allowed bool } `json:"status,omitzero"`
}

func (accessReview) Resource() Resource {
	return Resource{"authorization.k8s.io", "SelfSubjectAccessReview", "selfsubjectaccessreviews", true}
}

// Denied returns the actions in rules that the user may not perform, such as "create pods/exec". Every user may ask for
// that.
func (c *Client) Denied(ctx context.Context, rules []Rule) (denied []string, err error) {
	var wanted []access
	for _, rule := range rules {
		for _, group := range rule.APIGroups {
			for _, name := range rule.Resources {
				resource, part, _ := strings.Cut(name, "/")
				for _, verb := range rule.Verbs {
					wanted = append(wanted, access{c.Namespace, verb, group, resource, part})
				}
			}
		}
	}

	reviews := make([]accessReview, len(wanted))
	failures := make([]error, len(wanted))
	var work sync.WaitGroup
	for i, a := range wanted {
		reviews[i].Spec.Access = a
		work.Go(func() { failures[i] = c.Create(ctx, &reviews[i]) })

		if i == 0 { // the other requests reuse its connection and its login
			work.Wait()
			if failures[0] != nil {
				break
			}
		}
	}

	work.Wait()

	if err := cmp.Or(failures...); err != nil {
		return nil, err
	}

	for i, a := range wanted {
		if !reviews[i].Status.Allowed {
			denied = append(denied, strings.TrimSuffix(a.Verb+" "+a.Resource+"/"+a.Subresource, "/"))
		}
	}

	return denied, nil
}
