// Package managerpod provides the pod in which a manager runs next to its machines.
//
// It runs on the user's host, with the user's permissions. The pod has a stock image, and keeps its programs and state
// on its claim.
package managerpod

import (
	"context"
	"io"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// Options identify and configure a manager.
type Options struct {
	Domain, App, Environment string
	Target                   map[string]string // with its secrets resolved
	Listen                   string            // the address of its console; "" for none
}

// Pod is the host of one manager.
type Pod struct {
	Options
	api      *kubeapi.Client
	machines target.Handler
	workload cluster.Workload
}

// Open returns the pod of a manager, which need not exist. machines is the handler of the target.
func Open(api *kubeapi.Client, machines target.Handler, o Options) (*Pod, error) {
	w, err := workloadOf(o.Target)
	return &Pod{o, api, machines, w}, err
}

// String names the pod for users.
func (p *Pod) String() string {
	return "the pod " + p.api.Namespace + "/" + kubeapi.PodName(p.objectName())
}

// Close closes the connections.
func (p *Pod) Close() { p.api.Close() }

// Run runs a program in the pod.
func (p *Pod) Run(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
	streams := cluster.Terminal{In: in, Out: out, Err: errOut}
	exit, err := p.api.Exec(ctx, kubeapi.PodName(p.objectName()), containerName, command, streams)
	if err == nil && exit != 0 {
		err = i18n.Errorf("exit code %d", exit)
	}

	return err
}

// Exists reports whether the manager is at least partly installed. The Service is created first, and removed last.
func (p *Pod) Exists(ctx context.Context) (bool, error) {
	for _, o := range []kubeapi.Object{&kubeapi.Service{}, &kubeapi.StatefulSet{}} {
		if found, err := p.getOwnObject(ctx, o); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// getOwnObject reads the manager's object of the same kind into o. It returns an error if a foreign object has that
// name.
func (p *Pod) getOwnObject(ctx context.Context, o kubeapi.Object) (found bool, err error) {
	if found, err = p.api.Get(ctx, p.objectName(), o); found && !p.owns(o) {
		return false, i18n.Errorf("the manager needs the name of the %s %s, which roboconf did not make; "+
			"remove that, or use another namespace", o.Resource().Kind, p.objectName())
	}
	return found, err
}

// findObstacle returns why the pod does not run as its StatefulSet describes it, or the zero value if it does.
// permanent is true if waiting would not help.
func (p *Pod) findObstacle(ctx context.Context) (reason kubeapi.Obstacle, permanent bool, err error) {
	var set kubeapi.StatefulSet
	found, err := p.getOwnObject(ctx, &set)
	if !found || set.Spec.Replicas == 0 {
		return kubeapi.Obstacle{Text: i18n.Textf("its StatefulSet is missing or scaled to 0; roboconf deploy -e "+
			"%s restores it", p.Environment)}, true, err
	}

	pod, reason, err := p.api.PodOf(ctx, &set)
	if pod != nil && (reason.Text == "" || reason.Image != "") &&
		pod.Annotations[revisionAnnotation] != set.Spec.Template.Meta.Annotations[revisionAnnotation] {
		reason = kubeapi.Obstacle{Text: "waiting for a pod with its new settings"}
	}

	if reason.Image != "" {
		reason.Text = i18n.Textf("%s; check kubernetes.manager.image or engine.image, then deploy again", reason.Text)
	}

	return reason, false, err
}

// rescheduleTimeout is how long a command waits for a pod that may be moving to another node.
const rescheduleTimeout = 20 * time.Second

// Await waits for a short while until the pod runs.
func (p *Pod) Await(ctx context.Context, progress func(i18n.Text)) error {
	return p.waitUntilClear(ctx, rescheduleTimeout, progress, p.findObstacle)
}

// waitUntilClear polls until there is no obstacle, at most for limit. It reports each obstacle that lasts for a few
// seconds to progress. It continues while the API server is unreachable.
func (p *Pod) waitUntilClear(
	ctx context.Context, limit time.Duration, progress func(i18n.Text),
	obstacle func(context.Context) (reason kubeapi.Obstacle, permanent bool, err error),
) error {
	const pause, moment = 200 * time.Millisecond, 3 * time.Second
	began := time.Now()
	told := map[kubeapi.Obstacle]bool{}
	for last, since := (kubeapi.Obstacle{}), began; ; {
		reason, permanent, err := obstacle(ctx)
		if err != nil && target.MayRetry(err) && ctx.Err() == nil {
			reason = kubeapi.Obstacle{Text: i18n.FromError(err)}
			permanent = false
			err = nil
		}

		switch {
		case err != nil, reason.Text == "":
			return err
		case permanent, time.Since(began) > limit:
			return i18n.Errorf("the manager in %s: %s", p, reason.Text)
		case reason != last:
			last = reason
			since = time.Now()
		case !told[reason] && time.Since(since) > moment:
			told[reason] = true
			progress(i18n.Textf("the manager: %s", reason.Text))
		}

		if err := retry.Sleep(ctx, min(max(pause, time.Since(began)/20), moment)); err != nil {
			return i18n.Errorf("the manager in %s: %s: %w", p, reason.Text, err)
		}
	}
}

// Unused reports whether the pod does not run and has no machines, as after a first push that failed.
func (p *Pod) Unused(ctx context.Context) (bool, error) {
	reason, _, err := p.findObstacle(ctx)
	if reason.Text == "" || err != nil {
		return false, err
	}

	machines, err := p.machines.List(ctx, p.Target, p.Domain)
	return len(machines) == 0 && err == nil, err
}

func (p *Pod) limits() target.Limits {
	limits, _ := target.LimitsOf(p.Target, target.DefaultLimits()) // the check of the files reports invalid limits
	return limits
}
