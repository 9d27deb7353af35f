package kubernetes

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// A claim holds one volume, whose identity is a target.NamedVolume. The name of a new claim follows from that identity.
// Earlier releases gave each machine its own claim for a named volume, without these annotations. A claim cannot be
// renamed, so such a claim gets the annotations and keeps its name.
const (
	annotationVolumeName = "rbc.volume"
	annotationVolumePath = "rbc.volume-path"
	annotationFolder     = "rbc.folder"
)

// DataFolder is the subfolder of a claim that has the files of its volume. Databases refuse the top folder, because it
// contains the lost+found of a new file system.
const DataFolder = "data"

// The access modes of claims (Kubernetes documentation, "Persistent Volumes").
const (
	readWriteOnce = "ReadWriteOnce" // the pods of one node
	readWriteMany = "ReadWriteMany"
)

// Claim is a stored claim of an application.
type Claim struct {
	target.NamedVolume
	ClaimName string
	Folder    string // where a machine mounts it; "" if that is not known
	// AllNodes is true if pods on any number of nodes can mount it at the same time.
	AllNodes bool
}

// ListClaims returns the claims of an application, sorted by their names. Of app, it uses the domain, the application
// and the environment.
func ListClaims(ctx context.Context, c *kubeapi.Client, app target.Spec) ([]Claim, error) {
	stored, err := listApplicationClaims(ctx, c, app)
	if err != nil {
		return nil, err
	}

	var list []Claim
	for i := range stored.claims {
		list = append(list, describeClaim(&stored.claims[i]))
	}

	return list, nil
}

// EnsureClaim returns the claim of a volume, and creates it if the application has none. Machines that are created
// later mount it. A new claim has the size that the properties of app name, or more if that is less than minBytes.
func EnsureClaim(
	ctx context.Context, c *kubeapi.Client, app target.Spec, id target.NamedVolume, folder string, minBytes int64,
) (Claim, error) {
	stored, err := listApplicationClaims(ctx, c, app)
	if err != nil {
		return Claim{}, err
	}

	b, err := newBlueprint(app)
	if err != nil {
		return Claim{}, err
	}

	volume := cluster.Volume{
		Volume: targetkeys.Volume{Name: id.Name, Folder: folder, GB: targetkeys.VolumeSizeIn(app.Properties, id.Name)},
		Named:  id.Path == cluster.ApplicationPath,
		Plain:  image.Volume{Source: id.Name, Target: folder}.NamedForPlainFiles(),
	}
	volume.GB = max(volume.GB, roundUpToGB(minBytes))

	claim := b.newClaim(volume, id)
	if found := stored.find(id, b.VolumeUsers[id.Name]); found != nil {
		claim = found
		err = labelClaim(ctx, c, claim, id, folder)
	} else {
		err = b.ensureObject(ctx, c, claim)
	}

	if err == nil && claim.Deleted() {
		err = busyError("the %s is being deleted", kindAndName(claim))
	}

	return describeClaim(claim), err
}

// MachineClaims are the claims that one machine mounts.
type MachineClaims struct {
	Claims []Claim
	// NodeGroup is the same for all machines that must be on one node, because they share claims that are not AllNodes.
	// It is never "".
	NodeGroup string
}

// EnsureMachineClaims is like EnsureClaim for all volumes of a machine that does not exist yet. minBytes may be nil.
func EnsureMachineClaims(
	ctx context.Context, c *kubeapi.Client, machine target.Spec, minBytes map[target.NamedVolume]int64,
) (MachineClaims, error) {
	b, err := newBlueprint(machine)
	if err != nil {
		return MachineClaims{}, err
	}

	for i, v := range b.Volumes {
		b.Volumes[i].GB = max(v.GB, roundUpToGB(minBytes[v.Identity(machine)]))
	}

	if _, err := b.loadClaims(ctx, c); err != nil {
		return MachineClaims{}, err
	}

	if err := b.createMissingClaims(ctx, c); err != nil {
		return MachineClaims{}, err
	}

	result := MachineClaims{NodeGroup: cmp.Or(b.group.name, dataKey(machine, machine.Key.Scope).Token())}
	for _, v := range b.volumes {
		result.Claims = append(result.Claims, Claim{
			NamedVolume: v.Identity(machine),
			ClaimName:   v.claim.Name,
			Folder:      v.Folder,
			AllNodes:    reachesAllNodes(v.claim),
		})
	}

	return result, nil
}

func roundUpToGB(bytes int64) int { return int((bytes + 1<<30 - 1) >> 30) }

// describeClaim returns the identity of a stored claim. For a claim of an earlier release that no machine has
// identified, the name of the claim stands for the name of the volume.
func describeClaim(claim *kubeapi.PersistentVolumeClaim) Claim {
	return Claim{
		NamedVolume: target.NamedVolume{
			Path: cmp.Or(claim.Annotations[annotationVolumePath], claim.Annotations[target.LabelScope]),
			Name: cmp.Or(claim.Annotations[annotationVolumeName], claim.Name),
		},
		ClaimName: claim.Name,
		Folder:    claim.Annotations[annotationFolder],
		AllNodes:  reachesAllNodes(claim),
	}
}

func reachesAllNodes(claim *kubeapi.PersistentVolumeClaim) bool {
	return slices.Contains(claim.Spec.AccessModes, readWriteMany)
}

func isIdentified(claim *kubeapi.PersistentVolumeClaim) bool {
	return claim.Annotations[annotationVolumeName] != ""
}

// dataKey returns a key that is the same for all machines that own the volumes of a path, see target.Spec.Owns.
func dataKey(s target.Spec, path string) target.Key {
	k := target.Key{Domain: s.Key.Domain, App: s.Key.App, Scope: path}
	if s.Origin.Environment != "" {
		k.Domain = "@" + s.Origin.Environment
	}

	return k
}

// claimName returns the name of a new claim for a volume in the application of s.
func claimName(s target.Spec, id target.NamedVolume) string {
	return nameOf(dataKey(s, id.Path+"/"+id.Name))
}

// newClaim returns the claim for a volume that has none yet. Claims have no generation, no expiry and no owner.
func (b *blueprint) newClaim(v cluster.Volume, id target.NamedVolume) *kubeapi.PersistentVolumeClaim {
	s := b.spec
	s.Key.Scope = id.Path
	s.Key.Gen = 0
	s.Origin.Expires = time.Time{}

	claim := &kubeapi.PersistentVolumeClaim{Meta: b.metaFor(claimName(s, id), s), Spec: kubeapi.ClaimSpec{
		AccessModes:      []string{readWriteOnce},
		StorageClassName: b.storageClass,
		Resources:        kubeapi.Resources{Requests: kubeapi.Quantities{"storage": kubeapi.Bytes(int64(v.GB) << 30)}},
	}}
	maps.Copy(claim.Annotations, identityAnnotations(id, v.Folder))

	if v.Named && v.Plain && b.sharedStorageClass != "" {
		claim.Spec.AccessModes = []string{readWriteMany}
		claim.Spec.StorageClassName = b.sharedStorageClass
	}

	return claim
}

func identityAnnotations(id target.NamedVolume, folder string) map[string]string {
	return map[string]string{annotationVolumePath: id.Path, annotationVolumeName: id.Name, annotationFolder: folder}
}

// labelClaim gives a stored claim of an earlier release its identity. It leaves other claims alone.
func labelClaim(
	ctx context.Context, c *kubeapi.Client, claim *kubeapi.PersistentVolumeClaim, id target.NamedVolume, folder string,
) error {
	if isIdentified(claim) {
		return nil
	}

	change := kubeapi.Change{Annotations: map[string]*string{}}
	for name, value := range identityAnnotations(id, folder) {
		change.Annotations[name] = &value
	}

	return c.Patch(ctx, claim, change)
}

// applicationClaims are the stored claims of one application in one environment, sorted by their names.
type applicationClaims struct {
	app    target.Spec
	claims []kubeapi.PersistentVolumeClaim
}

// listApplicationClaims reads the claims of the application of a spec. Annotations decide, as in belongsTo.
func listApplicationClaims(ctx context.Context, c *kubeapi.Client, app target.Spec) (applicationClaims, error) {
	all, err := kubeapi.List[kubeapi.PersistentVolumeClaim](ctx, c, kubeapi.Selector{})
	return claimsOfApplication(all, app), err
}

func claimsOfApplication(all []kubeapi.PersistentVolumeClaim, app target.Spec) applicationClaims {
	isForeign := func(claim kubeapi.PersistentVolumeClaim) bool {
		_, labelled := target.KeyOf(claim.Annotations)
		return !labelled || !ownerOfClaim(app, &claim).Owns(claim.Annotations)
	}

	return applicationClaims{app, slices.DeleteFunc(slices.Clone(all), isForeign)}
}

// ownerOfClaim returns s with the path that a claim was created for.
func ownerOfClaim(s target.Spec, claim *kubeapi.PersistentVolumeClaim) target.Spec {
	s.Key.Scope = claim.Annotations[target.LabelScope]
	return s
}

// find returns the claim of a volume, or nil if there is none. users are the machines of the model that mount it.
func (a applicationClaims) find(id target.NamedVolume, users []string) *kubeapi.PersistentVolumeClaim {
	for i := range a.claims {
		if claim := &a.claims[i]; isIdentified(claim) && describeClaim(claim).NamedVolume == id {
			return claim
		}
	}

	owners := []string{id.Path}
	if id.Path == cluster.ApplicationPath {
		owners = users
	}

	// Several machines have a claim if a rule has added replicas. The original is the oldest.
	var oldest *kubeapi.PersistentVolumeClaim
	for _, path := range owners {
		claim := a.earlierClaim(target.NamedVolume{Path: path, Name: id.Name})
		if claim != nil && (oldest == nil || claim.CreationTimestamp.Before(oldest.CreationTimestamp)) {
			oldest = claim
		}
	}

	return oldest
}

// earlierClaim returns the claim without an identity that an earlier release made for a volume of a machine, or nil.
func (a applicationClaims) earlierClaim(ofMachine target.NamedVolume) *kubeapi.PersistentVolumeClaim {
	for i := range a.claims {
		if claim := &a.claims[i]; !isIdentified(claim) && claim.Name == claimName(a.app, ofMachine) {
			return claim
		}
	}

	return nil
}
