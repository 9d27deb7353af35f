package kubeapi

// Pod is a group of containers on one node.
type Pod struct {
	Meta   `json:"metadata"`
	Spec   PodSpec   `json:"spec"`
	Status PodStatus `json:"status,omitzero"`
}

// Resource returns the API resource of pods.
func (Pod) Resource() Resource { return Resource{"", "Pod", "pods", false} }

// PodTemplate describes the pods of a StatefulSet.
type PodTemplate struct {
	Meta Meta    `json:"metadata"`
	Spec PodSpec `json:"spec"`
}

// PodSpec describes a pod.
type PodSpec struct {
	InitContainers                []Container       `json:"initContainers,omitempty"`
	Containers                    []Container       `json:"containers"`
	Volumes                       []Volume          `json:"volumes,omitempty"`
	HostnameOverride              string            `json:"hostnameOverride,omitempty"` // since 1.34, KEP-4762
	NodeName                      string            `json:"nodeName,omitempty"`
	NodeSelector                  map[string]string `json:"nodeSelector,omitempty"`
	Affinity                      Affinity          `json:"affinity,omitzero"`
	ImagePullSecrets              []Named           `json:"imagePullSecrets,omitempty"`
	ServiceAccountName            string            `json:"serviceAccountName,omitempty"`
	AutomountServiceAccountToken  *bool             `json:"automountServiceAccountToken,omitempty"`
	EnableServiceLinks            *bool             `json:"enableServiceLinks,omitempty"`
	TerminationGracePeriodSeconds int               `json:"terminationGracePeriodSeconds,omitempty"`
	SecurityContext               SecurityContext   `json:"securityContext,omitzero"`
	Tolerations                   []Toleration      `json:"tolerations,omitempty"`
	RestartPolicy                 string            `json:"restartPolicy,omitempty"`
	PriorityClassName             string            `json:"priorityClassName,omitempty"`
}

// Affinity restricts where a pod runs.
type Affinity struct {
	PodAffinity     PodAffinity  `json:"podAffinity,omitzero"`
	PodAntiAffinity AntiAffinity `json:"podAntiAffinity,omitzero"`
}

// PodAffinity keeps a pod with others.
type PodAffinity struct {
	Required  []AffinityTerm `json:"requiredDuringSchedulingIgnoredDuringExecution,omitempty"`
	Preferred []WeightedTerm `json:"preferredDuringSchedulingIgnoredDuringExecution,omitempty"`
}

// AntiAffinity keeps a pod away from others.
type AntiAffinity struct {
	Preferred []WeightedTerm `json:"preferredDuringSchedulingIgnoredDuringExecution,omitempty"`
	Required  []AffinityTerm `json:"requiredDuringSchedulingIgnoredDuringExecution,omitempty"`
}

// AffinityTerm selects pods, and the label that their nodes share.
type AffinityTerm struct {
	LabelSelector LabelSelector `json:"labelSelector"`
	// MatchLabelKeys adds the values that the pod itself has for these labels to the selector.
	MatchLabelKeys []string `json:"matchLabelKeys,omitempty"`
	TopologyKey    string   `json:"topologyKey"`
}

// Container describes one container of a pod.
type Container struct {
	Name                     string          `json:"name"`
	Image                    string          `json:"image"`
	ImagePullPolicy          string          `json:"imagePullPolicy,omitempty"`
	Command                  []string        `json:"command,omitempty"`
	WorkingDir               string          `json:"workingDir,omitempty"`
	Env                      []Variable      `json:"env,omitempty"`
	Resources                Resources       `json:"resources,omitzero"`
	VolumeMounts             []Mount         `json:"volumeMounts,omitempty"`
	SecurityContext          SecurityContext `json:"securityContext,omitzero"`
	ReadinessProbe           *Probe          `json:"readinessProbe,omitempty"`
	TerminationMessagePolicy string          `json:"terminationMessagePolicy,omitempty"`
}

// Variable is an environment variable.
type Variable struct {
	Name  string `json:"name"`
	Value string `json:"value,omitempty"`
}

// Resources are the requests and the limits of a container or a claim.
type Resources struct {
	Requests Quantities `json:"requests,omitempty"`
	Limits   Quantities `json:"limits,omitempty"`
}

// SecurityContext has the privileges of a pod or container. FSGroup is only for pods, and the last three fields are
// only for containers.
type SecurityContext struct {
	RunAsUser                *int         `json:"runAsUser,omitempty"`
	RunAsGroup               *int         `json:"runAsGroup,omitempty"`
	RunAsNonRoot             bool         `json:"runAsNonRoot,omitempty"`
	SeccompProfile           Typed        `json:"seccompProfile,omitzero"`
	FSGroup                  *int         `json:"fsGroup,omitempty"`
	FSGroupChangePolicy      string       `json:"fsGroupChangePolicy,omitempty"`
	AllowPrivilegeEscalation *bool        `json:"allowPrivilegeEscalation,omitempty"`
	ReadOnlyRootFilesystem   bool         `json:"readOnlyRootFilesystem,omitempty"`
	Capabilities             Capabilities `json:"capabilities,omitzero"`
}

// Capabilities are the Linux capabilities of a container.
type Capabilities struct {
	Drop []string `json:"drop,omitempty"`
}

// Mount puts a volume into a container.
type Mount struct {
	Name      string `json:"name"`
	MountPath string `json:"mountPath"`
	SubPath   string `json:"subPath,omitempty"`
	ReadOnly  bool   `json:"readOnly,omitempty"`
}

// Volume is a folder of a pod, with one source.
type Volume struct {
	Name     string       `json:"name"`
	Secret   SecretSource `json:"secret,omitzero"`
	Claim    ClaimSource  `json:"persistentVolumeClaim,omitzero"`
	EmptyDir *struct{}    `json:"emptyDir,omitempty"`

	Ephemeral EphemeralSource `json:"ephemeral,omitzero"`
}

// EphemeralSource describes a claim that the cluster creates and deletes with its pod.
type EphemeralSource struct {
	Template struct {
		Spec ClaimSpec `json:"spec"`
	} `json:"volumeClaimTemplate"`
}

// SecretSource fills a volume with the files of a Secret.
type SecretSource struct {
	SecretName  string `json:"secretName"`
	DefaultMode int    `json:"defaultMode,omitempty"`
}

// ClaimSource names the claim of a volume.
type ClaimSource struct {
	ClaimName string `json:"claimName"`
}

// PodStatus is what a node last reported about a pod.
type PodStatus struct {
	Phase                 string            `json:"phase,omitempty"`
	Message               string            `json:"message,omitempty"`
	PodIP                 string            `json:"podIP,omitempty"`
	HostIP                string            `json:"hostIP,omitempty"`
	Conditions            []Condition       `json:"conditions,omitempty"`
	InitContainerStatuses []ContainerStatus `json:"initContainerStatuses,omitempty"`
	ContainerStatuses     []ContainerStatus `json:"containerStatuses,omitempty"`
}

// Condition is one aspect of the state of a pod.
type Condition struct {
	Type    string `json:"type,omitempty"`
	Status  string `json:"status,omitempty"`
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
}

// ContainerStatus is the current state of a container, and its state before the last restart.
type ContainerStatus struct {
	Name      string         `json:"name,omitempty"`
	Image     string         `json:"image,omitempty"`
	State     ContainerState `json:"state,omitzero"`
	LastState ContainerState `json:"lastState,omitzero"`
}

// ContainerState is the state of a container. At most one of its fields is set.
type ContainerState struct {
	Running    *struct{} `json:"running,omitempty"`
	Waiting    *Cause    `json:"waiting,omitempty"`
	Terminated *Cause    `json:"terminated,omitempty"`
}

// Cause says why a container does not run.
type Cause struct {
	Reason   string `json:"reason,omitempty"`
	Message  string `json:"message,omitempty"`
	ExitCode int    `json:"exitCode,omitempty"`
}
