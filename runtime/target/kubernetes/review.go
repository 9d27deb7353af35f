package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// maxConcurrentDryRuns is how many objects are checked with the API server at the same time.
const maxConcurrentDryRuns = 8

// Review checks with dry runs what the cluster would do with the new machines of a plan. It changes nothing.
func (h *Handler) Review(ctx context.Context, machines []target.Spec) (cluster.Review, error) {
	return h.ReviewWith(ctx, machines)
}

// ReviewWith is like Review, and also checks the objects of the manager, which are in the namespace of the first
// machine. Objects that do not exist yet are checked like the objects of machines, count against the quota, and are
// updated with the defaults of the cluster.
func (h *Handler) ReviewWith(
	ctx context.Context, machines []target.Spec, manager ...kubeapi.Object,
) (all cluster.Review, err error) {
	for rest := machines; len(rest) > 0 && err == nil; manager = nil {
		first := locationOf(rest[0].Properties)
		var here, elsewhere []target.Spec
		for _, s := range rest {
			if locationOf(s.Properties) == first {
				here = append(here, s)
			} else {
				elsewhere = append(elsewhere, s)
			}
		}

		var r *review
		err = h.withClient("check the cluster", target.Spec{Properties: here[0].Properties}, func(
			c *kubeapi.Client,
		) error {
			r = &review{client: c}
			return r.run(ctx, here, manager)
		})

		rest = elsewhere

		if err == nil {
			all.Notes, all.Blockers = append(all.Notes, r.notes.lines()...), append(all.Blockers, r.blockers.lines()...)
		}
	}

	return all, err
}

// findings collects the sentences of a review, each with the machines that it is about.
type findings struct {
	all      []finding
	subjects map[finding][]string
}

type finding struct {
	text    i18n.Text
	warning bool
}

func (f *findings) add(subject string, text i18n.Text) { f.addFinding(subject, finding{text: text}) }

// addFinding records that a finding applies to subject. Duplicates are merged.
func (f *findings) addFinding(subject string, one finding) {
	if f.subjects == nil {
		f.subjects = map[finding][]string{}
	}
	if !slices.Contains(f.all, one) {
		f.all = append(f.all, one)
	}
	if subject != "" && !slices.Contains(f.subjects[one], subject) {
		f.subjects[one] = append(f.subjects[one], subject)
	}
}

const managerSubject = "the manager"

func (f *findings) lines() (all []i18n.Text) {
	for _, one := range f.all {
		line := i18n.Join(": ", abbreviateNames(f.subjects[one]), one.text)
		if slices.Equal(f.subjects[one], []string{managerSubject}) {
			line = i18n.Textf("the manager: %s", one.text)
		}

		if one.warning {
			line = i18n.Textf("warning: %s", line)
		}

		all = append(all, line)
	}

	return all
}

// review checks the new machines of one namespace.
type review struct {
	client          *kubeapi.Client
	machines        []*blueprint
	items           []*plannedObject
	running         workloads
	nodes           []kubeapi.Node // nil if they cannot be read
	storage         *storage       // see loadStorage
	notes, blockers findings
}

// plannedObject is an object that the plan needs.
type plannedObject struct {
	subject string
	machine *blueprint     // nil for the manager
	object  kubeapi.Object // with the defaults of the cluster, if the dry run has passed
	stored  kubeapi.Object // nil if it is new
	err     error
}

// isReplacement reports whether the machine of the object replaces another machine.
func (it *plannedObject) isReplacement() bool { return it.machine != nil && it.machine.spec.ID != "" }

func (r *review) warn(subject string, format i18n.Text, args ...any) {
	r.notes.addFinding(subject, finding{i18n.Textf(format, args...), true})
}

func (r *review) block(subject string, format i18n.Text, args ...any) {
	r.blockers.add(subject, i18n.Textf(format, args...))
}

// reasonOf returns the text of an error without its operation.
func reasonOf(err error) i18n.Text {
	if e, ok := errors.AsType[*target.Error](err); ok {
		return e.ReasonWords()
	}
	return i18n.FromError(err)
}

// run performs all checks of the review, and collects their findings in r.
func (r *review) run(ctx context.Context, machines []target.Spec, manager []kubeapi.Object) (err error) {
	if err = checkNamespace(ctx, r.client); err == nil {
		err = checkPermissions(ctx, r.client)
	}

	if isRefusal(err) {
		r.block("", "%s", reasonOf(err))
		return nil
	}

	for _, s := range machines {
		if b, err := newBlueprint(s); err != nil {
			r.block(s.Key.Scope, "%s", reasonOf(err))
		} else if err := b.predictService(ctx, r.client); err != nil {
			return err
		} else if _, err := b.loadClaims(ctx, r.client); err != nil {
			return err
		} else {
			r.machines = append(r.machines, b)
			r.addObjects(cluster.VolumeOwner(s), b, append([]kubeapi.Object{b.statefulSet()}, b.auxiliaryObjects()...))
		}
	}

	r.addObjects(managerSubject, nil, manager)

	for _, step := range []func(context.Context) error{
		r.readCluster, r.dryRun, r.checkQuotas, r.checkVolumes, r.checkSharing, r.checkPods,
	} {
		if err == nil {
			err = step(ctx)
		}
	}

	return err
}

// addObjects adds objects to the review. For a StatefulSet it also adds the pod, because a StatefulSet is accepted even
// if a quota or Pod Security would refuse its pod.
func (r *review) addObjects(subject string, machine *blueprint, objects []kubeapi.Object) {
	for _, o := range objects {
		if claim, ok := o.(*kubeapi.PersistentVolumeClaim); ok && r.hasClaim(claim.Name) {
			continue
		}

		r.items = append(r.items, &plannedObject{subject: subject, machine: machine, object: o})
		if set, ok := o.(*kubeapi.StatefulSet); ok {
			pod := expectedPod(set)
			pod.Spec.ServiceAccountName = "" // it may not exist yet
			r.items = append(r.items, &plannedObject{subject: subject, machine: machine, object: pod})
		}
	}
}

// hasClaim reports whether the review has a claim already, because another machine shares it.
func (r *review) hasClaim(name string) bool {
	return slices.ContainsFunc(r.items, func(it *plannedObject) bool {
		claim, ok := it.object.(*kubeapi.PersistentVolumeClaim)
		return ok && claim.Name == name
	})
}

// listIfAllowed lists objects outside of the namespace, for which the Role gives no permission. Without permission, it
// returns nil.
func listIfAllowed[T interface{ Resource() kubeapi.Resource }](ctx context.Context, c *kubeapi.Client) ([]T, error) {
	all, err := kubeapi.List[T](ctx, c, kubeapi.Selector{})
	if isRefusal(err) {
		return nil, nil
	}
	return all, err
}

func (r *review) readCluster(ctx context.Context) (err error) {
	r.running, err = listWorkloads(ctx, r.client, kubeapi.Selector{})
	if err == nil {
		r.nodes, err = listIfAllowed[kubeapi.Node](ctx, r.client)
	}
	return err
}

// dryRun checks each new object with a dry run, and records what the cluster refuses. Afterwards it drops the objects
// of replacement machines from the review.
func (r *review) dryRun(ctx context.Context) error {
	var work sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentDryRuns)
	for _, it := range r.items {
		slots <- struct{}{}

		work.Go(func() {
			it.stored, it.err = r.client.Stored(ctx, it.object)
			if it.stored == nil && it.err == nil {
				it.err = r.client.DryRun(ctx, it.object)
			}
			<-slots
		})
	}

	work.Wait()

	for _, it := range r.items {
		r.checkProgram(it)

		switch cause := kubeapi.ReasonOf(it.err); {
		case it.stored != nil && it.machine != nil && !belongsTo(it.stored, it.machine.expectedOwner(it.stored)):
			r.block(it.subject, "%s", reasonOf(nameTakenError(it.stored)))
		case it.err == nil, cause == kubeapi.OverQuota: // checkQuotas has the sum
		case cause == kubeapi.NotFound: // a binding to a Role that is new too
		case it.isReplacement() && strings.Contains(it.err.Error(), "already allocated"):
			// The previous machine still has that node port.
		case isRefusal(it.err):
			r.block(it.subject, "the cluster refuses the %s: %s", it.object.Resource().Kind, reasonOf(it.err))
		default:
			return it.err
		}
	}

	r.noteCreatedObjects()
	r.checkPorts()

	// A replacement reuses the quota and the volumes of the previous machine, but it may get a new volume too.
	r.items = slices.DeleteFunc(r.items, func(it *plannedObject) bool {
		_, isClaim := it.object.(*kubeapi.PersistentVolumeClaim)
		return it.isReplacement() && !(isClaim && it.stored == nil)
	})

	return nil
}

// noteCreatedObjects adds notes that name the objects created for machines, with one line for each kind.
func (r *review) noteCreatedObjects() {
	var kinds findings
	for _, it := range r.items {
		if _, pod := it.object.(*kubeapi.Pod); !pod && it.stored == nil && it.machine != nil {
			kinds.add(it.object.Metadata().Name, i18n.Raw(it.object.Resource().Kind))
		}
	}

	for _, kind := range kinds.all {
		r.notes.add("", i18n.Textf("creates in the namespace %s: %s %s",
			r.client.Namespace, kind.text, abbreviateNames(kinds.subjects[kind])))
	}
}

// checkPorts adds findings about who can reach the ports. It reads the blueprints, because a dry run invents node
// ports.
func (r *review) checkPorts() {
	fixed := map[int]string{}
	seen := map[string]bool{}
	for _, it := range r.items {
		service, ok := it.object.(*kubeapi.Service)
		if !ok || it.machine == nil || service.Name != it.machine.serviceName() { // the other Services are for names
			continue
		}

		if seen[service.Name] { // Replicas share their Service.
			continue
		}

		seen[service.Name] = true
		s := it.machine.service()
		switch s.Spec.Type {
		case clusterIP:
			r.notes.add(it.subject, i18n.Textf("%s is open only inside the cluster; reach it with kubectl -n %s "+
				"port-forward service/%s %d, or publish it with %s = NodePort or LoadBalancer",
				describePorts(s), r.client.Namespace, s.Name, s.Spec.Ports[0].Port, ServiceKey))
		case nodePort:
			r.notes.add(it.subject,
				i18n.Textf("%s is open on every node, at a port that the status shows", describePorts(s)))
		default:
			r.warn(it.subject, "%s is open to all who reach the load balancer, which may cost money", describePorts(s))
		}

		for _, p := range s.Spec.Ports {
			fixed[p.NodePort] = cmp.Or(fixed[p.NodePort], it.subject)
			if p.NodePort != 0 && fixed[p.NodePort] != it.subject {
				r.block(it.subject, "%s has the node port %d too; give each machine its own",
					fixed[p.NodePort], p.NodePort)
			}
		}
	}
}
