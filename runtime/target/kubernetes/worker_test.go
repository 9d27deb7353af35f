package kubernetes

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

func workerOfShop(t *testing.T, properties map[string]string, spec cluster.WorkerSpec) *kubeapi.Pod {
	pod, err := workerPod(target.Spec{Key: target.Key{Domain: "d", App: "shop"}, Properties: properties}, spec)
	if err != nil {
		t.Fatal(err)
	}
	return pod
}

func TestAStageGetsTheSpaceOfItsTarget(t *testing.T) {
	pod := workerOfShop(t, map[string]string{targetkeys.BackupSpace: "50"}, cluster.WorkerSpec{IsStage: true})

	space := pod.Spec.Volumes[0]
	if space.EmptyDir != nil || space.Ephemeral.Template.Spec.Resources.Requests["storage"] != kubeapi.Bytes(50<<30) {
		t.Errorf("got %+v", space)
	}
}

func TestACopierIsPlacedLikeTheMachinesOfItsVolumes(t *testing.T) {
	properties := map[string]string{ConstraintKey: "disk=ssd", cluster.MemoryKey: "2g"}
	spec := cluster.WorkerSpec{Volumes: []cluster.DataVolume{{ID: "data"}}}
	if pod := workerOfShop(t, properties, spec); pod.Spec.NodeSelector != nil {
		t.Errorf("an existing volume needs the nodes %v", pod.Spec.NodeSelector)
	}

	spec.Machines = []target.Spec{{Properties: properties}, {Properties: properties}}
	pod := workerOfShop(t, properties, spec)
	memory := pod.Spec.Containers[0].Resources.Requests["memory"]
	if pod.Spec.NodeSelector["disk"] != "ssd" || memory != kubeapi.Bytes(4<<30) {
		t.Errorf("got %v and %v", pod.Spec.NodeSelector, memory)
	}
}

func TestOnlyAnAbandonedWorkerIsALeftover(t *testing.T) {
	for _, c := range []struct {
		phase    string
		age      time.Duration
		isActive bool
	}{
		{"Running", 5 * time.Hour, true}, {"Pending", 0, true}, {"Pending", time.Hour, false}, {"Succeeded", 0, false},
	} {
		pod := workerOfShop(t, nil, cluster.WorkerSpec{IsStage: true})
		pod.Status.Phase = c.phase
		pod.CreationTimestamp = time.Now().Add(-c.age)

		machines := workloads{pods: []kubeapi.Pod{*pod}}.dataMachines(target.Key{Domain: "d", App: "shop"})
		if isActiveWorker(pod) != c.isActive || len(machines) > 0 {
			t.Errorf("%+v: active is %t, and the machines are %v", c, isActiveWorker(pod), machines)
		}
	}
}
