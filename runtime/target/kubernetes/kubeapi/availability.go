package kubeapi

// Probe says how the kubelet finds out whether a container is ready.
type Probe struct {
	TCPSocket        ProbePort `json:"tcpSocket,omitzero"`
	PeriodSeconds    int       `json:"periodSeconds,omitempty"`
	TimeoutSeconds   int       `json:"timeoutSeconds,omitempty"`
	FailureThreshold int       `json:"failureThreshold,omitempty"`
}

// ProbePort is the port to which a probe connects.
type ProbePort struct {
	Port PortNumber `json:"port"`
}

// WeightedTerm is a preference of the scheduler.
type WeightedTerm struct {
	Weight int          `json:"weight"`
	Term   AffinityTerm `json:"podAffinityTerm"`
}

// Toleration lets a pod stay on a node with a taint for some time.
type Toleration struct {
	Key               string `json:"key,omitempty"`
	Operator          string `json:"operator,omitempty"`
	Effect            string `json:"effect,omitempty"`
	TolerationSeconds int    `json:"tolerationSeconds,omitempty"`
}

// PodDisruptionBudget limits how many pods a drain evicts at the same time.
type PodDisruptionBudget struct {
	Meta `json:"metadata"`
	Spec BudgetSpec `json:"spec"`
}

// Resource returns the API resource of disruption budgets.
func (PodDisruptionBudget) Resource() Resource {
	return Resource{"policy", "PodDisruptionBudget", "poddisruptionbudgets", false}
}

// BudgetSpec describes a disruption budget.
type BudgetSpec struct {
	Selector                   LabelSelector `json:"selector"`
	MaxUnavailable             int           `json:"maxUnavailable"`
	UnhealthyPodEvictionPolicy string        `json:"unhealthyPodEvictionPolicy,omitempty"`
}
