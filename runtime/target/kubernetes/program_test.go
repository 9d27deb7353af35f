package kubernetes

import (
	"maps"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

func imageMachine(t *testing.T, app, scope string, more map[string]string) *blueprint {
	t.Helper()

	properties := map[string]string{cluster.ProgramImageKey: "web:1"}
	maps.Copy(properties, more)
	b, err := newBlueprint(target.Spec{
		Key:        target.Key{Domain: "d", App: app, Scope: scope, Gen: 1},
		Properties: properties,
	})
	if err != nil {
		t.Fatal(err)
	}

	return b
}

func TestPodOfAnImage(t *testing.T) {
	b := imageMachine(t, "shop", "/web", map[string]string{
		target.VolumesKey: "data:/srv/$(HOME)", cluster.MemoryKey: "64m", cluster.ProgramPlatformKey: "linux/arm64",
		cluster.ProgramLabelPrefix + "rule": "Host(`a`)", cluster.VariablePrefix + "ROBOCONF_PEERS": "db",
	})

	const web = "docker.io/library/web:1"
	template := b.statefulSet().Spec.Template
	pod := template.Spec
	machine := containerOf(template.Spec)
	if len(pod.InitContainers) != 2 || len(machine.Command) != 1 || machine.Image != web ||
		pod.NodeSelector["kubernetes.io/arch"] != "arm64" || template.Meta.Annotations["rule"] == "" {
		t.Fatalf("the pod is %+v", template)
	}

	install := pod.InitContainers[0]
	fill := pod.InitContainers[1]
	if install.Image != "docker.io/library/"+cluster.StockImage || install.VolumeMounts[0].ReadOnly ||
		install.Resources.Limits["memory"] == "" {
		t.Errorf("the installer is %+v", install)
	}

	const volumes = `[{"folder":"/srv/$$(HOME)","copy":"/.roboconf-volumes/volume-1/data"}]`
	if fill.Image != web || fill.Env[1].Value != volumes || fill.VolumeMounts[1].SubPath != "" {
		t.Errorf("the volumes are filled by %+v", fill)
	}

	if strings.Contains(b.Settings, pid1.VariableLine("ROBOCONF_PEERS", "db")) {
		t.Error("the agent waits for a name that cannot resolve")
	}
}

func TestNamesAreSharedWithinOneApplication(t *testing.T) {
	names := map[string]string{cluster.NamesKey: "Web, web, my_web"}
	first := imageMachine(t, "shop", "/web1", names)
	second := imageMachine(t, "shop", "/web2", names)
	other := imageMachine(t, "blog", "/web1", names)

	keys := first.nameKeys()
	if len(keys) != 1 {
		t.Fatalf("the names are %v", keys)
	}

	service := first.nameService(keys[0])
	set := second.statefulSet()
	if service.Name != "web" || service.Spec.ClusterIP != "None" || len(nameLabel(keys[0])) > 63 {
		t.Errorf("the Service is %+v", service)
	}
	if !belongsTo(service, second.expectedOwner(service)) || belongsTo(service, other.expectedOwner(service)) {
		t.Error("the Service must belong to all machines of its application, and to no other one")
	}

	k, _ := machineKeyOf("d", service)
	left := target.Leftover{Key: k, Kind: "service", ID: service.Name}
	if (workloads{sets: []kubeapi.StatefulSet{*set}}).holderOf(left) == nil ||
		(workloads{sets: []kubeapi.StatefulSet{*other.statefulSet()}}).holderOf(left) != nil {
		t.Error("the Service must be a leftover when it selects no machine")
	}
}

func TestReviewNamesTheKeysOfAnImage(t *testing.T) {
	b := imageMachine(t, "shop", "/my_db", map[string]string{
		cluster.NamesKey:           "db.local, my_db",
		cluster.ProgramAliasesKey:  "db.local",
		cluster.ProgramHostnameKey: "rabbit",
	})

	for _, c := range []struct{ answered, want string }{{"rabbit", "key aliases"}, {"", "key aliases,key hostname"}} {
		r := &review{}
		pod := expectedPod(b.statefulSet())
		pod.Spec.HostnameOverride = c.answered
		r.checkProgram(&plannedObject{subject: "/my_db", machine: b, object: pod})

		blockers := r.blockers.lines()
		want := strings.Split(c.want, ",")
		if len(blockers) != len(want) || !strings.Contains(blockers[len(want)-1].String(), want[len(want)-1]) ||
			!strings.Contains(r.notes.lines()[0].String(), "my_db does not resolve") {
			t.Errorf("with the host name %q: %q, %q", c.answered, blockers, r.notes.lines())
		}
	}
}

func TestInitContainerExplainsAWaitingPod(t *testing.T) {
	state := func(waiting, ended *kubeapi.Cause) kubeapi.ContainerStatus {
		return kubeapi.ContainerStatus{
			Image: "web:1",
			State: kubeapi.ContainerState{Waiting: waiting, Terminated: ended},
		}
	}

	pod := kubeapi.Pod{Spec: kubeapi.PodSpec{NodeName: "one"}}
	pod.Status.InitContainerStatuses = []kubeapi.ContainerStatus{
		state(nil, &kubeapi.Cause{Reason: "Completed"}), state(&kubeapi.Cause{Reason: "ErrImagePull"}, nil),
	}
	if got := pod.Obstacle().Text.String(); got != "waiting for the image web:1 on one: ErrImagePull" {
		t.Errorf("got %q", got)
	}
}
