package kubeapi

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// RBACGroup is the API group of roles and their bindings.
const RBACGroup = "rbac.authorization.k8s.io"

// NetworkingGroup is the API group of Ingresses and their classes.
const NetworkingGroup = "networking.k8s.io"

// Object is a pointer to an object of the API. The types have the fields of k8s.io/api that Roboconf uses.
type Object interface {
	Resource() Resource
	Metadata() *Meta
}

// Resource is a kind of object, in version 1 of its API group.
type Resource struct {
	Group, Kind, Plural string
	Global              bool // its objects are in no namespace
}

func (r Resource) apiVersion() string { return strings.TrimPrefix(r.Group+"/v1", "/") }

// Meta is the metadata of an object.
type Meta struct {
	Name              string            `json:"name,omitempty"`
	Namespace         string            `json:"namespace,omitempty"`
	UID               string            `json:"uid,omitempty"`
	Labels            map[string]string `json:"labels,omitempty"`
	Annotations       map[string]string `json:"annotations,omitempty"`
	OwnerReferences   []Owner           `json:"ownerReferences,omitempty"`
	CreationTimestamp time.Time         `json:"creationTimestamp,omitzero"`
	DeletionTimestamp time.Time         `json:"deletionTimestamp,omitzero"`
}

// Metadata returns m, so that every type that embeds Meta has this method of Object.
func (m *Meta) Metadata() *Meta { return m }

// Deleted reports whether the object is being removed.
func (m *Meta) Deleted() bool { return !m.DeletionTimestamp.IsZero() }

// OwnedBy reports whether o is an owner of the object, which is then removed together with o.
func (m *Meta) OwnedBy(o Object) bool { return slices.Contains(m.OwnerReferences, AsOwner(o)) }

// AsOwner returns the owner reference that points to a stored object.
func AsOwner(o Object) Owner {
	return Owner{o.Resource().apiVersion(), o.Resource().Kind, o.Metadata().Name, o.Metadata().UID}
}

// Owner is an owner reference. The object that has it is removed together with the owner.
type Owner struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Name       string `json:"name"`
	UID        string `json:"uid"`
}

// StatefulSet keeps pods running, and never runs two pods with the same name.
type StatefulSet struct {
	Meta   `json:"metadata"`
	Spec   StatefulSetSpec   `json:"spec"`
	Status StatefulSetStatus `json:"status,omitzero"`
}

// Resource returns the API resource of StatefulSets.
func (StatefulSet) Resource() Resource { return Resource{"apps", "StatefulSet", "statefulsets", false} }

// StatefulSetSpec describes the pods of a StatefulSet.
type StatefulSetSpec struct {
	Replicas            int           `json:"replicas"`
	ServiceName         string        `json:"serviceName,omitempty"`
	Selector            LabelSelector `json:"selector"`
	Template            PodTemplate   `json:"template"`
	UpdateStrategy      Typed         `json:"updateStrategy,omitzero"`
	PodManagementPolicy string        `json:"podManagementPolicy,omitempty"`
}

// StatefulSetStatus has the revision that new pods get as their label controller-revision-hash.
type StatefulSetStatus struct {
	UpdateRevision string `json:"updateRevision,omitempty"`
}

// Typed is a choice that has only a type, such as a strategy.
type Typed struct {
	Type string `json:"type"`
}

// Named refers to an object of the same namespace.
type Named struct {
	Name string `json:"name"`
}

// LabelSelector selects the objects that have some labels.
type LabelSelector struct {
	MatchLabels map[string]string `json:"matchLabels,omitempty"`
}

// Service is a stable address for the ports of pods.
type Service struct {
	Meta   `json:"metadata"`
	Spec   ServiceSpec   `json:"spec"`
	Status ServiceStatus `json:"status,omitzero"`
}

// Resource returns the API resource of Services.
func (Service) Resource() Resource { return Resource{"", "Service", "services", false} }

// ServiceSpec describes a Service.
type ServiceSpec struct {
	Type                     string            `json:"type,omitempty"`
	ClusterIP                string            `json:"clusterIP,omitempty"`
	Selector                 map[string]string `json:"selector,omitempty"`
	Ports                    []ServicePort     `json:"ports,omitempty"`
	PublishNotReadyAddresses bool              `json:"publishNotReadyAddresses,omitempty"`
}

// ServicePort is one port of a Service.
type ServicePort struct {
	Name       string     `json:"name,omitempty"`
	Protocol   string     `json:"protocol,omitempty"`
	Port       int        `json:"port"`
	TargetPort PortNumber `json:"targetPort,omitzero"`
	NodePort   int        `json:"nodePort,omitempty"`
}

// ServiceStatus has the addresses of a load balancer.
type ServiceStatus struct {
	LoadBalancer struct{ Ingress []Address } `json:"loadBalancer,omitzero"`
}

// Address is an address of a load balancer.
type Address struct {
	IP       string `json:"ip,omitempty"`
	Hostname string `json:"hostname,omitempty"`
}

// Secret holds confidential files.
type Secret struct {
	Meta      `json:"metadata"`
	Type      string            `json:"type,omitempty"`
	Immutable bool              `json:"immutable,omitempty"`
	Data      map[string][]byte `json:"data,omitempty"`
}

// Resource returns the API resource of Secrets.
func (Secret) Resource() Resource { return Resource{"", "Secret", "secrets", false} }

// PersistentVolumeClaim requests storage that outlives pods.
type PersistentVolumeClaim struct {
	Meta   `json:"metadata"`
	Spec   ClaimSpec              `json:"spec"`
	Status struct{ Phase string } `json:"status,omitzero"`
}

// Resource returns the API resource of claims.
func (PersistentVolumeClaim) Resource() Resource {
	return Resource{"", "PersistentVolumeClaim", "persistentvolumeclaims", false}
}

// ClaimSpec describes the storage of a claim.
type ClaimSpec struct {
	AccessModes      []string  `json:"accessModes,omitempty"`
	StorageClassName string    `json:"storageClassName,omitempty"`
	Resources        Resources `json:"resources,omitzero"`
	VolumeName       string    `json:"volumeName,omitempty"`
}

// PersistentVolume is the storage behind a claim.
type PersistentVolume struct {
	Meta   `json:"metadata"`
	Spec   VolumeSpec             `json:"spec"`
	Status struct{ Phase string } `json:"status,omitzero"`
}

// Resource returns the API resource of persistent volumes.
func (PersistentVolume) Resource() Resource {
	return Resource{"", "PersistentVolume", "persistentvolumes", true}
}

// VolumeSpec describes a volume, and which nodes reach it.
type VolumeSpec struct {
	AccessModes      []string                        `json:"accessModes,omitempty"`
	StorageClassName string                          `json:"storageClassName,omitempty"`
	Capacity         Quantities                      `json:"capacity,omitempty"`
	NodeAffinity     struct{ Required NodeSelector } `json:"nodeAffinity,omitzero"`
}

// NodeSelector selects the nodes that match one of its terms.
type NodeSelector struct {
	NodeSelectorTerms []struct{ MatchExpressions []Requirement } `json:"nodeSelectorTerms,omitempty"`
}

// Requirement compares a label with values.
type Requirement struct {
	Key      string   `json:"key,omitempty"`
	Operator string   `json:"operator,omitempty"`
	Values   []string `json:"values,omitempty"`
}

// StorageClass describes a kind of volume.
type StorageClass struct {
	Meta        `json:"metadata"`
	Provisioner string `json:"provisioner,omitempty"`
}

// Resource returns the API resource of storage classes.
func (StorageClass) Resource() Resource {
	return Resource{"storage.k8s.io", "StorageClass", "storageclasses", true}
}

// CSIDriver says that a driver for volumes is installed.
type CSIDriver struct {
	Meta `json:"metadata"`
}

// Resource returns the API resource of CSI drivers.
func (CSIDriver) Resource() Resource {
	return Resource{"storage.k8s.io", "CSIDriver", "csidrivers", true}
}

// Node is a host of the cluster.
type Node struct {
	Meta   `json:"metadata"`
	Spec   struct{ Unschedulable bool } `json:"spec,omitzero"`
	Status NodeStatus                   `json:"status,omitzero"`
}

// Resource returns the API resource of nodes.
func (Node) Resource() Resource { return Resource{"", "Node", "nodes", true} }

// NodeStatus has the allocatable resources and the largest images of a node.
type NodeStatus struct {
	Allocatable Quantities                 `json:"allocatable,omitempty"`
	Images      []struct{ Names []string } `json:"images,omitempty"`
}

// Event reports what happened to an object.
type Event struct {
	Meta          `json:"metadata"`
	Reason        string    `json:"reason,omitempty"`
	Message       string    `json:"message,omitempty"`
	LastTimestamp time.Time `json:"lastTimestamp,omitzero"`
}

// Resource returns the API resource of events.
func (Event) Resource() Resource { return Resource{"", "Event", "events", false} }

// ResourceQuota limits the sum of what a namespace uses.
type ResourceQuota struct {
	Meta   `json:"metadata"`
	Spec   QuotaSpec                 `json:"spec"`
	Status struct{ Used Quantities } `json:"status,omitzero"`
}

// Resource returns the API resource of quotas.
func (ResourceQuota) Resource() Resource {
	return Resource{"", "ResourceQuota", "resourcequotas", false}
}

// QuotaSpec has the limits of a quota, and the pods that count.
type QuotaSpec struct {
	Hard          Quantities                         `json:"hard,omitempty"`
	Scopes        []string                           `json:"scopes,omitempty"`
	ScopeSelector struct{ MatchExpressions []Scope } `json:"scopeSelector,omitzero"`
}

// Scope selects the pods of a quota.
type Scope struct {
	ScopeName string   `json:"scopeName,omitempty"`
	Operator  string   `json:"operator,omitempty"`
	Values    []string `json:"values,omitempty"`
}

// ServiceAccount is the identity of pods.
type ServiceAccount struct {
	Meta `json:"metadata"`
}

// Resource returns the API resource of service accounts.
func (ServiceAccount) Resource() Resource {
	return Resource{"", "ServiceAccount", "serviceaccounts", false}
}

// Role is a set of permissions in a namespace.
type Role struct {
	Meta  `json:"metadata"`
	Rules []Rule `json:"rules"`
}

// Resource returns the API resource of Roles.
func (Role) Resource() Resource { return Resource{RBACGroup, "Role", "roles", false} }

// Rule allows verbs on kinds of objects.
type Rule struct {
	APIGroups     []string `json:"apiGroups"`
	Resources     []string `json:"resources"`
	ResourceNames []string `json:"resourceNames,omitempty"`
	Verbs         []string `json:"verbs"`
}

// RoleBinding gives a Role to users or accounts.
type RoleBinding struct {
	Meta     `json:"metadata"`
	RoleRef  Subject   `json:"roleRef"`
	Subjects []Subject `json:"subjects"`
}

// Resource returns the API resource of RoleBindings.
func (RoleBinding) Resource() Resource {
	return Resource{RBACGroup, "RoleBinding", "rolebindings", false}
}

// Subject names an account, a user or a Role.
type Subject struct {
	APIGroup  string `json:"apiGroup,omitempty"`
	Kind      string `json:"kind"`
	Name      string `json:"name"`
	Namespace string `json:"namespace,omitempty"`
}

// PortNumber is a port of a container. It is 0 where an object gives the name of a port.
type PortNumber int

// UnmarshalJSON accepts both a port number and a port name, which it reads as 0.
func (p *PortNumber) UnmarshalJSON(data []byte) error {
	n, _ := strconv.Atoi(string(data))
	*p = PortNumber(n)
	return nil
}
