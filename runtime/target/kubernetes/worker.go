package kubernetes

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// A worker is a pod without a controller. It has the labels of a machine, so that it is a leftover once it has ended.
const (
	labelWorker     = "rbc.worker" // its value is the same for all workers of an application
	workerScope     = "backup"
	workerContainer = "worker"
)

const (
	workerPoll = 200 * time.Millisecond
	// workerStartTimeout leaves an autoscaler the time to add a node.
	workerStartTimeout = 5 * time.Minute
	workerEndTimeout   = time.Minute
	leasePeriod        = 20 * time.Second
)

// A worker lives as long as lines arrive in its pipe /dev/shm/lease. leaseScript passes them on from the process that
// started the worker, and ends the worker when the connection to that process is closed.
const (
	workerScript = `trap exit TERM; mkfifo /dev/shm/lease; exec 3<>/dev/shm/lease
while read -r -t 120 -u 3 line && [[ $line != end ]]; do :; done`
	leaseScript = `until [[ -p /dev/shm/lease ]]; do sleep 0.1; done; { cat; echo end; } >/dev/shm/lease`
)

// worker implements cluster.Worker.
type worker struct {
	handler *Handler
	app     target.Spec
	pod     *kubeapi.Pod
	release func() // ends the lease
}

// StartWorker implements cluster.DataEngine.
func (h *Handler) StartWorker(ctx context.Context, app target.Spec, spec cluster.WorkerSpec) (cluster.Worker, error) {
	pod, err := workerPod(app, spec)
	if err != nil {
		return nil, err
	}

	w := &worker{handler: h, app: app, pod: pod, release: func() {}}
	err = w.withClient(func(c *kubeapi.Client) error { return w.create(ctx, c) })
	if err == nil {
		err = w.withClient(func(c *kubeapi.Client) error { return w.awaitStart(ctx, c) })
	}
	if err != nil {
		return nil, errors.Join(err, w.Close(ctx))
	}

	w.holdLease(ctx)
	return w, nil
}

// withClient runs an operation with the client of the worker. Unlike Handler.withClient, it returns the error as it is.
func (w *worker) withClient(run func(*kubeapi.Client) error) (err error) {
	failure := w.handler.withClient("run a container", w.app, func(c *kubeapi.Client) error {
		err = run(c)
		return err
	})

	return cmp.Or(err, failure)
}

// workerPod returns the pod of a worker. It meets the level "baseline" of Pod Security.
func workerPod(app target.Spec, spec cluster.WorkerSpec) (*kubeapi.Pod, error) {
	b, err := newBlueprint(app)
	if err != nil {
		return nil, err
	}

	owner := app
	owner.Key.Scope = workerScope
	name := nameOf(owner.Key)
	if !spec.Exclusive { // The name of an exclusive worker is its lock.
		name += "-" + strings.ToLower(rand.Text()[:6])
	}

	pod := &kubeapi.Pod{Meta: b.metaFor(name, owner), Spec: kubeapi.PodSpec{
		Containers: []kubeapi.Container{{
			Name:    workerContainer,
			Image:   SystemImage(spec.Image),
			Command: []string{"bash", "-c", workerScript},
		}},
		RestartPolicy:                 "Never",
		AutomountServiceAccountToken:  new(false),
		EnableServiceLinks:            new(false),
		TerminationGracePeriodSeconds: 1,
		SecurityContext:               kubeapi.SecurityContext{RunAsUser: new(0), RunAsGroup: new(0)},
	}}
	pod.Labels[labelWorker] = owner.Key.Token()

	b.applyPlacement(&pod.Spec)
	if len(spec.Volumes) > 0 { // Existing volumes decide where their copier runs.
		pod.Spec.NodeSelector = nil
		pod.Spec.NodeName = spec.Node
	}

	if spec.OnlyPulls {
		pod.Spec.Containers[0].Image = containerOf(b.statefulSet().Spec.Template.Spec).Image
	}

	pod.Spec.Containers[0].Resources = workerResources(b, spec)
	addWorkerVolumes(&pod.Spec, b, spec)

	return pod, placeLikeMachines(pod, spec.Machines)
}

// workerResources returns small requests, so that a worker fits beside the machines. A quota may demand all four
// values.
func workerResources(b *blueprint, spec cluster.WorkerSpec) kubeapi.Resources {
	memory := int64(256 << 20)
	if spec.IsStage {
		memory = b.backupMemory
	}

	return kubeapi.Resources{
		Requests: kubeapi.Quantities{"cpu": kubeapi.Milli(10), "memory": kubeapi.Bytes(32 << 20)},
		Limits:   kubeapi.Quantities{"cpu": kubeapi.Milli(1000), "memory": kubeapi.Bytes(memory)},
	}
}

// addWorkerVolumes mounts the claims of a copier, and the space of a stage.
func addWorkerVolumes(pod *kubeapi.PodSpec, b *blueprint, spec cluster.WorkerSpec) {
	mount := func(v kubeapi.Volume, folder string, readOnly bool) {
		c := &pod.Containers[0]
		pod.Volumes = append(pod.Volumes, v)
		c.VolumeMounts = append(c.VolumeMounts, kubeapi.Mount{Name: v.Name, MountPath: folder, ReadOnly: readOnly})
	}

	for i, v := range spec.Volumes {
		claim := kubeapi.Volume{Name: "volume-" + strconv.Itoa(i), Claim: kubeapi.ClaimSource{ClaimName: v.ID}}
		mount(claim, path.Dir(cluster.WorkerFolder(i)), spec.ReadOnly)
	}

	if !spec.IsStage {
		return
	}

	space := kubeapi.Volume{Name: "stage", EmptyDir: &struct{}{}}
	if gb := b.backupSpaceGB; gb > 0 {
		space.EmptyDir = nil
		space.Ephemeral.Template.Spec = kubeapi.ClaimSpec{
			AccessModes:      []string{readWriteOnce},
			StorageClassName: b.storageClass,
			Resources: kubeapi.Resources{
				Requests: kubeapi.Quantities{"storage": kubeapi.Bytes(int64(gb) << 30)},
			},
		}
	}

	mount(space, cluster.StageFolder, false)
}

// placeLikeMachines makes the scheduler choose a node on which some machines can run together. It keeps such workers
// apart if it can, so that the volumes of replicas do not all end up on one node.
func placeLikeMachines(pod *kubeapi.Pod, machines []target.Spec) error {
	if len(machines) == 0 {
		return nil
	}

	var milliCPU, memory int64
	pod.Spec.NodeSelector = map[string]string{}
	for _, m := range machines {
		b, err := newBlueprint(m)
		if err != nil {
			return err
		}

		maps.Copy(pod.Spec.NodeSelector, b.statefulSet().Spec.Template.Spec.NodeSelector)
		milliCPU += b.MilliCPU
		memory += b.Memory
	}

	resources := pod.Spec.Containers[0].Resources
	for _, amounts := range []kubeapi.Quantities{resources.Requests, resources.Limits} {
		amounts["cpu"] = kubeapi.Milli(max(milliCPU, amounts["cpu"].Milli()))
		amounts["memory"] = kubeapi.Bytes(max(memory, amounts["memory"].Milli()/1000))
	}

	const labelFiller = labelWorker + "-fills"
	pod.Labels[labelFiller] = pod.Labels[labelWorker]
	pod.Spec.Affinity.PodAntiAffinity.Preferred = awayFrom(map[string]string{labelFiller: pod.Labels[labelFiller]})

	return nil
}

// isAbandonedWorker reports whether a pod is a worker whose process has died.
func isAbandonedWorker(pod *kubeapi.Pod) bool {
	neverStarted := pod.Status.Phase == "Pending" && time.Since(pod.CreationTimestamp) > 2*workerStartTimeout
	return pod.Labels[labelWorker] != "" && (pod.Ended() || neverStarted)
}

// isActiveWorker reports whether an object is a worker that a backup or a restore still needs.
func isActiveWorker(o kubeapi.Object) bool {
	pod, isPod := o.(*kubeapi.Pod)
	return isPod && pod.Labels[labelWorker] != "" && !pod.Deleted() && !isAbandonedWorker(pod)
}

// create creates the pod as soon as its name is free. It removes the abandoned workers of the application.
func (w *worker) create(ctx context.Context, c *kubeapi.Client) error {
	for {
		others, err := kubeapi.List[kubeapi.Pod](ctx, c,
			kubeapi.Selector{Labels: labelWorker + "=" + w.pod.Labels[labelWorker]})
		if err != nil {
			return err
		}

		isTaken := false
		for _, other := range others {
			isTaken = isTaken || other.Name == w.pod.Name
			if err := removeIfAbandoned(ctx, c, &other); err != nil {
				return err
			}
		}

		if !isTaken {
			// The answer must arrive, because Close can only remove a pod that it knows.
			if err := c.Create(context.WithoutCancel(ctx), w.pod); kubeapi.ReasonOf(err) != kubeapi.AlreadyExists {
				return err
			}
		}

		if err := retry.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// removeIfAbandoned deletes a worker that has ended, or whose node is lost. Unlike a machine, a stage is deleted by
// force there, because it mounts no data, and its name would block all later backups.
func removeIfAbandoned(ctx context.Context, c *kubeapi.Client, pod *kubeapi.Pod) error {
	isStuck := pod.Deleted() && time.Since(pod.DeletionTimestamp) > workerEndTimeout

	switch {
	case isStuck && !mountsClaim(pod):
		return c.DeleteWithin(ctx, pod, 0)
	case isAbandonedWorker(pod):
		return c.Delete(ctx, pod)
	}

	return nil
}

// awaitStart waits until the pod runs.
func (w *worker) awaitStart(ctx context.Context, c *kubeapi.Client) error {
	for deadline := time.Now().Add(workerStartTimeout); ; {
		pod := &kubeapi.Pod{}
		found, err := c.Get(ctx, w.pod.Name, pod)

		switch {
		case err != nil:
			return err
		case !found || pod.Deleted():
			return i18n.Errorf("the pod %s was deleted", w.pod.Name)
		case pod.Runs():
			return nil
		case pod.Ended():
			return i18n.Errorf("the pod %s has ended: %s", pod.Name, endOf(pod))
		case pod.Obstacle().Image != "":
			return &cluster.ImageError{Reason: pod.Obstacle().Text}
		case time.Now().After(deadline):
			return i18n.Errorf("the pod %s does not start: %s", pod.Name, c.ObstacleOf(ctx, pod).Text)
		}

		if err := retry.Sleep(ctx, workerPoll); err != nil {
			return err
		}
	}
}

// endOf returns the reason that the cluster gives for the end of a pod.
func endOf(pod *kubeapi.Pod) string {
	reason := pod.Status.Message
	for _, c := range pod.Status.ContainerStatuses {
		if ended := c.State.Terminated; ended != nil {
			reason = cmp.Or(reason, ended.Message, ended.Reason)
		}
	}

	return cmp.Or(reason, pod.Status.Phase)
}

// holdLease keeps the worker alive until Close. If the connection breaks, the worker ends and its next command fails.
func (w *worker) holdLease(ctx context.Context) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	in, out := io.Pipe()

	var work sync.WaitGroup
	work.Go(func() {
		_, _ = w.Exec(ctx, cluster.Terminal{In: in}, []string{"bash", "-c", leaseScript})
		_ = in.Close() // Closing a pipe does not fail.
	})
	work.Go(func() {
		defer out.Close()

		for retry.Sleep(ctx, leasePeriod) == nil {
			if _, err := io.WriteString(out, "\n"); err != nil {
				return
			}
		}
	})

	w.release = func() {
		cancel()
		work.Wait()
	}
}

// Exec implements cluster.Worker. If the pod has ended meanwhile, as after an eviction, the error says why.
func (w *worker) Exec(ctx context.Context, t cluster.Terminal, command []string) (exit int, err error) {
	const killed = 137

	err = w.withClient(func(c *kubeapi.Client) (err error) {
		exit, err = c.Exec(ctx, w.pod.Name, workerContainer, command, t)
		if ctx.Err() != nil || (err == nil && exit != killed) {
			return err
		}

		pod := &kubeapi.Pod{}
		if found, _ := c.Get(ctx, w.pod.Name, pod); found && pod.Ended() { // The first error will do.
			return i18n.Errorf("the pod %s has ended: %s", pod.Name, endOf(pod))
		}

		return err
	})

	return exit, err
}

// Close deletes the pod, and waits until it has released its claims.
func (w *worker) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), workerEndTimeout)
	defer cancel()

	w.release()
	if w.pod.UID == "" { // It was never created, and its name may be that of another one.
		return nil
	}

	err := w.withClient(func(c *kubeapi.Client) error {
		if err := c.Delete(ctx, w.pod); err != nil {
			return err
		}

		for mountsClaim(w.pod) {
			pod := &kubeapi.Pod{}
			if found, err := c.Get(ctx, w.pod.Name, pod); !found || pod.UID != w.pod.UID || pod.Ended() {
				return err
			}

			if err := retry.Sleep(ctx, workerPoll); err != nil {
				return err
			}
		}

		return nil
	})
	if err != nil {
		return i18n.Errorf("remove the pod %s: %w", w.pod.Name, err)
	}

	return nil
}

func mountsClaim(pod *kubeapi.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v kubeapi.Volume) bool { return v.Claim.ClaimName != "" })
}
