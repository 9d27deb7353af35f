package managerpod

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// Install creates the objects of the manager or updates them to match the options, and waits until its pod runs. If the
// new pod does not start, a manager that was running gets its previous pod back.
func (p *Pod) Install(ctx context.Context, progress func(i18n.Text)) error {
	announce := sync.OnceFunc(func() { progress(i18n.Textf("installing the manager in %s", p.String())) })

	previous, err := p.runningTemplate(ctx)
	if err != nil {
		return err
	}

	err = p.waitUntilClear(ctx, p.limits().Unknown, progress, func(
		ctx context.Context,
	) (kubeapi.Obstacle, bool, error) {
		return kubeapi.Obstacle{}, false, p.applyObjects(ctx, announce, progress)
	})
	if err != nil {
		return err
	}

	if previous == nil {
		if err = p.waitUntilClear(ctx, p.limits().Creating, progress, p.findObstacle); err != nil {
			progress(i18n.Textf("the objects of the manager stay until roboconf destroy -e %s", p.Environment))
		}
		return err
	}

	notes := previous.Meta.Annotations
	set := p.statefulSet(notes[addressAnnotation])
	if set.Spec.Template.Meta.Annotations[revisionAnnotation] == notes[revisionAnnotation] {
		return nil
	}

	progress("replacing the pod of the manager, because its settings have changed; machines keep running")

	err = p.waitUntilClear(ctx, p.limits().Creating, progress, func(
		ctx context.Context,
	) (kubeapi.Obstacle, bool, error) {
		reason, permanent, err := p.findObstacle(ctx)
		return reason, permanent || reason.Image != "", err
	})
	if err == nil {
		return nil
	}

	progress("restoring the previous pod of the manager")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rescheduleTimeout) // even after Ctrl-C
	defer cancel()

	set.Spec.Template = *previous
	return errors.Join(err, p.api.Apply(ctx, set))
}

// runningTemplate returns the pod template of the manager if its pod runs, and otherwise nil.
func (p *Pod) runningTemplate(ctx context.Context) (*kubeapi.PodTemplate, error) {
	if reason, _, err := p.findObstacle(ctx); reason.Text != "" || err != nil {
		return nil, err
	}

	var set kubeapi.StatefulSet
	if found, err := p.getOwnObject(ctx, &set); !found {
		return nil, err
	}

	return &set.Spec.Template, nil
}

// applyObjects creates or updates the Service, the account, the claim and the StatefulSet of the manager. It calls
// announce before a first installation.
func (p *Pod) applyObjects(ctx context.Context, announce func(), warn func(i18n.Text)) error {
	var (
		set     kubeapi.StatefulSet
		service kubeapi.Service
		claim   kubeapi.PersistentVolumeClaim
	)

	for _, o := range []kubeapi.Object{&set, &service, &claim} {
		if _, err := p.getOwnObject(ctx, o); err != nil {
			return err
		}
	}

	grants, err := p.mayGrant(ctx)
	if err == nil && set.UID == "" {
		if err = p.dryRunPod(ctx, grants); err == nil {
			announce()
		}
	}

	if err != nil {
		return err
	}

	if has := claim.Spec.StorageClassName; claim.UID != "" && cmp.Or(p.claim().Spec.StorageClassName, has) != has {
		warn(i18n.Textf("warning: the volume of the manager stays in the storage class %q until destroy removes it",
			has))
	}

	// Machines know the address, so a Service that was deleted gets the same address again.
	next := p.service(cmp.Or(service.Spec.ClusterIP, set.Spec.Template.Meta.Annotations[addressAnnotation]))
	if err = p.api.Apply(ctx, next); err == nil && grants {
		err = p.applyAccount(ctx)
	}

	if err == nil && claim.UID == "" { // its class cannot change, and it may have been enlarged
		err = p.api.Apply(ctx, p.claim())
	}

	if err != nil {
		return err
	}

	return p.api.Apply(ctx, p.statefulSet(next.Spec.ClusterIP))
}

// mayGrant reports whether the user has permission to create the account of the manager. Otherwise an administrator has
// to create it.
func (p *Pod) mayGrant(ctx context.Context) (bool, error) {
	denied, err := p.api.Denied(ctx, accountRules())
	return len(denied) == 0 && err == nil, err
}

// applyAccount applies the objects of the account, except for objects that an administrator has created.
func (p *Pod) applyAccount(ctx context.Context) error {
	optional, err := p.grantableRules(ctx)
	if err != nil {
		return err
	}

	stored := p.accountObjects(kubeapi.Meta{})
	for i, o := range p.accountObjects(p.meta(), optional...) {
		found, err := p.api.Get(ctx, p.objectName(), stored[i])
		if err == nil && (!found || p.owns(stored[i])) {
			err = p.api.Apply(ctx, o)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// grantableRules returns the optional rules that the user has. Kubernetes refuses a Role with any other permission.
func (p *Pod) grantableRules(ctx context.Context) ([]kubeapi.Rule, error) {
	var rules []kubeapi.Rule
	for _, rule := range kubeapi.OptionalRules() {
		denied, err := p.api.Denied(ctx, []kubeapi.Rule{rule})
		if err != nil {
			return nil, err
		}

		if len(denied) == 0 {
			rules = append(rules, rule)
		}
	}

	return rules, nil
}

// errNoAccount means that neither the user nor an administrator provides the account.
var errNoAccount = i18n.Errorf("the manager needs an account with a Role, which you may not create")

// dryRunPod returns an error if the cluster would refuse the pod. Its StatefulSet would be accepted, and would then
// wait forever.
func (p *Pod) dryRunPod(ctx context.Context, grants bool) error {
	pod := &kubeapi.Pod{Meta: p.meta(), Spec: p.statefulSet("").Spec.Template.Spec}
	if grants {
		pod.Spec.ServiceAccountName = ""
	}

	err := p.api.DryRun(ctx, pod)

	// The text comes from plugin/pkg/admission/serviceaccount in Kubernetes.
	if err != nil && !grants && strings.Contains(err.Error(), "error looking up service account") {
		return i18n.Errorf("%w; roboconf env role %s prints them for an administrator", errNoAccount, p.Environment)
	}

	return err
}

// Remove removes what Install has created. With keepFiles, a claim that was ever used is kept.
func (p *Pod) Remove(ctx context.Context, keepFiles bool, progress func(i18n.Text)) error {
	progress("removing the manager")

	var claim kubeapi.PersistentVolumeClaim
	if _, err := p.getOwnObject(ctx, &claim); err != nil {
		return err
	}

	grants, err := p.mayGrant(ctx)
	if err != nil {
		return err
	}

	objects := []kubeapi.Object{&kubeapi.StatefulSet{}, &kubeapi.Pod{}}
	if keepFiles && claim.Spec.VolumeName != "" {
		progress(i18n.Textf("the volume %s keeps its secrets for the next deployment; a further destroy --volumes "+
			"deletes them",
			p.objectName()))
	} else {
		objects = append(objects, &claim)
	}

	if grants {
		objects = append(objects, p.accountObjects(kubeapi.Meta{})...)
	}

	for _, o := range append(objects, &kubeapi.Service{}) {
		if err := p.deleteAndWait(ctx, o, progress); err != nil {
			return err
		}
	}

	return nil
}

// deleteAndWait removes the manager's object of the same kind as o if a push has created it, and waits until it is
// gone.
func (p *Pod) deleteAndWait(ctx context.Context, o kubeapi.Object, progress func(i18n.Text)) error {
	name := p.objectName()
	if _, ok := o.(*kubeapi.Pod); ok {
		name = kubeapi.PodName(name)
	}

	return p.waitUntilClear(ctx, p.limits().Deleting, progress, func(
		ctx context.Context,
	) (kubeapi.Obstacle, bool, error) {
		if found, err := p.api.Get(ctx, name, o); !found || !p.owns(o) {
			return kubeapi.Obstacle{}, false, err
		}

		reason := kubeapi.Obstacle{Text: i18n.Textf("waiting for its %s to end", o.Resource().Kind)}

		if pod, ok := o.(*kubeapi.Pod); ok { // the pod is removed with its StatefulSet
			return cmp.Or(pod.Obstacle(), reason), false, nil
		}

		return reason, false, p.api.Delete(ctx, o)
	})
}
