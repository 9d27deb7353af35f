package kubernetes

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

type properties = map[string]string

// namespace holds what the machines of a test have created.
type namespace struct {
	claims []kubeapi.PersistentVolumeClaim
	workloads
}

// withVolumes returns a machine of an image that mounts named volumes. The volume uploads has plain files.
func withVolumes(scope string, gen int, names string, more properties) target.Spec {
	all := properties{
		cluster.ProgramImageKey: "web:1", cluster.NamedVolumesKey: names, cluster.PlainVolumesKey: "uploads",
	}
	for name := range strings.SplitSeq(names, ", ") {
		all[target.VolumesKey] += name + ":/" + name + ","
	}
	maps.Copy(all, more)

	key := target.Key{Domain: "d", App: "shop", Scope: scope, Gen: gen}
	return target.Spec{Key: key, Origin: target.Origin{Environment: "prod"}, Properties: all}
}

// create does what Handler.Create does with the claims and the StatefulSet of a machine.
func (n *namespace) create(t *testing.T, s target.Spec) (*kubeapi.StatefulSet, error) {
	t.Helper()

	b, err := newBlueprint(s)
	if err != nil {
		t.Fatal(err)
	}

	b.chooseClaims(claimsOfApplication(n.claims, s), n.workloads)
	if err := b.checkWriters(n.workloads); err != nil {
		return nil, err
	}

	for _, v := range b.volumes {
		if !v.stored {
			n.claims = append(n.claims, *v.claim)
		}
	}

	set := b.statefulSet()
	n.sets = append(n.sets, *set)

	return set, nil
}

func (n *namespace) mustCreate(t *testing.T, s target.Spec) kubeapi.PodTemplate {
	t.Helper()

	set, err := n.create(t, s)
	if err != nil {
		t.Fatal(err)
	}

	return set.Spec.Template
}

// addEarlierClaim adds a claim as an earlier release made it for a volume of a machine, and returns its name.
func (n *namespace) addEarlierClaim(scope, volume string, created time.Time) string {
	owner := target.Spec{
		Key:    target.Key{Domain: "earlier", App: "shop", Scope: scope},
		Origin: target.Origin{Environment: "prod"},
	}
	name := target.Key{Domain: "@prod", App: "shop", Scope: scope + "/" + volume}.Name(52)

	n.claims = append(n.claims, kubeapi.PersistentVolumeClaim{
		Meta: kubeapi.Meta{Name: name, Annotations: owner.Labels(), CreationTimestamp: created},
		Spec: kubeapi.ClaimSpec{AccessModes: []string{readWriteOnce}},
	})

	return name
}

func TestSharedStorageOnlyTakesPlainFiles(t *testing.T) {
	var n namespace
	shared := properties{SharedStorageClassKey: "nfs", StorageClassKey: "disk"}
	web := n.mustCreate(t, withVolumes("/web", 1, "uploads", shared))
	worker := n.mustCreate(t, withVolumes("/worker", 1, "uploads, data", shared))

	var got []string
	for _, claim := range n.claims {
		got = append(
			got, fmt.Sprint(describeClaim(&claim).NamedVolume, claim.Spec.AccessModes, claim.Spec.StorageClassName))
	}

	if want := "[{/ uploads} [ReadWriteMany]nfs {/ data} [ReadWriteOnce]disk]"; fmt.Sprint(got) != want {
		t.Errorf("the claims are %s, want %s", got, want)
	}
	if web.Meta.Labels[labelNodeGroup] != "" || web.Spec.Tolerations == nil {
		t.Errorf("a pod with shared storage must be free to move: %+v", web)
	}
	if worker.Meta.Labels[labelNodeGroup] == "" || worker.Spec.Tolerations != nil {
		t.Errorf("a pod with a disk must stay with it: %+v", worker)
	}
}

func TestTheModeOfAStoredClaimDecides(t *testing.T) {
	var n namespace
	web := n.mustCreate(t, withVolumes("/web", 1, "uploads", nil))
	worker := n.mustCreate(t, withVolumes("/worker", 1, "uploads", properties{SharedStorageClassKey: "nfs"}))

	group := web.Meta.Labels[labelNodeGroup]
	terms := worker.Spec.Affinity.PodAffinity.Required
	if len(n.claims) != 1 || group == "" || len(terms) != 1 ||
		terms[0].LabelSelector.MatchLabels[labelNodeGroup] != group {
		t.Errorf("%d claims; the first user has the group %q, the second needs %+v", len(n.claims), group, terms)
	}
}

func TestVolumesThatAMachineMountsTogetherGetOneNode(t *testing.T) {
	users := properties{
		cluster.VolumeUsersPrefix + "static": "/nginx, /web", cluster.VolumeUsersPrefix + "uploads": "/worker, /web",
		cluster.VolumeUsersPrefix + "rows": "/db",
	}

	var n namespace
	groupOf := func(scope, volumes string) string {
		return n.mustCreate(t, withVolumes(scope, 1, volumes, users)).Meta.Labels[labelNodeGroup]
	}

	if nginx := groupOf("/nginx", "static"); nginx != groupOf("/worker", "uploads") || nginx == groupOf("/db", "rows") {
		t.Error("nginx must be with the worker before web exists, and need not be with the database")
	}
}

func TestClaimsOfAnEarlierReleaseKeepTheirData(t *testing.T) {
	var n namespace
	day := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	n.addEarlierClaim("/mysql", "uploads", day.Add(-time.Hour)) // its own volume, with the same name
	n.addEarlierClaim("/web2", "uploads", day.Add(time.Hour))
	want := n.addEarlierClaim("/web", "uploads", day)

	more := properties{cluster.VolumeUsersPrefix + "uploads": "/release, /web2, /web", SharedStorageClassKey: "nfs"}
	release := n.mustCreate(t, withVolumes("/release", 1, "uploads", more))

	if got := describeMounts(release.Spec); got != "/uploads="+want || len(n.claims) != 3 {
		t.Errorf("a new user mounts %s, want %s", got, want)
	}
}

func TestWhoMayShareAClaim(t *testing.T) {
	own := properties{cluster.NamedVolumesKey: ""}
	replica := func(s target.Spec) target.Spec {
		s.SurgeOf = "/a"
		return s
	}
	foreign := withVolumes("/b", 1, "uploads", nil)
	foreign.Key.Domain = "other"

	for name, c := range map[string]struct {
		first, second target.Spec
		want          bool
	}{
		"two services":             {withVolumes("/a", 1, "data", nil), withVolumes("/b", 1, "data", nil), true},
		"two generations":          {withVolumes("/a", 1, "data", nil), withVolumes("/a", 2, "data", nil), false},
		"the same with own volume": {withVolumes("/a", 1, "data", own), withVolumes("/a", 2, "data", own), false},
		"the same with uploads":    {withVolumes("/a", 1, "uploads", nil), withVolumes("/a", 2, "uploads", nil), true},
		"another deployment":       {withVolumes("/a", 1, "uploads", nil), foreign, false},
		"a temporary replica": {
			withVolumes("/a", 1, "data", own), replica(withVolumes("/s", 2, "data", own)), true,
		},
		"beside its replica": {
			replica(withVolumes("/s", 2, "data", own)), withVolumes("/a", 3, "data", own), true,
		},
	} {
		var n namespace
		n.mustCreate(t, c.first)

		if _, err := n.create(t, c.second); (err == nil) != c.want || len(n.claims) != 1 {
			t.Errorf("%s: %d claims, %v", name, len(n.claims), err)
		}
	}
}

func TestASuccessorIsOneMachineAtATime(t *testing.T) {
	original := withVolumes("/web", 2, "uploads", nil)
	successor := withVolumes("/web-surge", 2, "uploads", properties{
		cluster.ProgramLabelPrefix + annotationSuccessor: "/web-surge",
	})
	successor.SurgeOf = "/web"

	set, err := new(namespace).create(t, successor)
	if err != nil || set.Name != nameOf(original.Key) || statefulSetName(successor) != set.Name {
		t.Fatalf("got %+v, %v", set, err)
	}
	if !isStatefulSetOf(set, successor) || isStatefulSetOf(set, original) {
		t.Error("before the handover, it must be the temporary replica")
	}

	delete(set.Annotations, annotationSuccessor)
	if isStatefulSetOf(set, successor) || !isStatefulSetOf(set, original) {
		t.Error("after the handover, it must be the original")
	}
}

func TestSharedStorageClasses(t *testing.T) {
	var s storage
	for name, provisioner := range (properties{
		"efs": "efs.csi.aws.com", "ceph": "rook-ceph.cephfs.csi.ceph.com", "gp3": "ebs.csi.aws.com",
		"filer": noProvisioner, "manual": noProvisioner,
	}) {
		s.classes = append(s.classes, kubeapi.StorageClass{Meta: kubeapi.Meta{Name: name}, Provisioner: provisioner})
	}

	for class, mode := range (properties{"filer": readWriteMany, "gp3": readWriteMany, "manual": readWriteOnce}) {
		spec := kubeapi.VolumeSpec{StorageClassName: class, AccessModes: []string{mode}}
		s.volumes = append(s.volumes, kubeapi.PersistentVolume{Spec: spec})
	}

	if got := fmt.Sprint(s.sharedClasses()); got != "[ceph efs filer]" {
		t.Errorf("got %s", got)
	}
}
