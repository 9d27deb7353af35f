package kubeapi

// Deployment keeps some interchangeable pods running, and replaces them in turn.
type Deployment struct {
	Meta   `json:"metadata"`
	Spec   DeploymentSpec                   `json:"spec"`
	Status struct{ Conditions []Condition } `json:"status,omitzero"`
}

// Resource returns the API resource of Deployments.
func (Deployment) Resource() Resource { return Resource{"apps", "Deployment", "deployments", false} }

// DeploymentSpec describes the pods of a Deployment. With the default strategy, one of two replicas only stops when its
// successor is ready.
type DeploymentSpec struct {
	Replicas             int           `json:"replicas"`
	Selector             LabelSelector `json:"selector"`
	Template             PodTemplate   `json:"template"`
	MinReadySeconds      int           `json:"minReadySeconds,omitempty"`
	RevisionHistoryLimit int           `json:"revisionHistoryLimit,omitempty"`
}

// Ingress tells an ingress controller which Service gets the requests for some names.
type Ingress struct {
	Meta   `json:"metadata"`
	Spec   IngressSpec   `json:"spec"`
	Status ServiceStatus `json:"status,omitzero"`
}

// Resource returns the API resource of Ingresses.
func (Ingress) Resource() Resource { return Resource{NetworkingGroup, "Ingress", "ingresses", false} }

// IngressSpec has the names of an Ingress, and their certificates.
type IngressSpec struct {
	IngressClassName string        `json:"ingressClassName,omitempty"`
	TLS              []IngressTLS  `json:"tls,omitempty"`
	Rules            []IngressRule `json:"rules,omitempty"`
}

// IngressTLS names the Secret with the certificate of some names.
type IngressTLS struct {
	Hosts      []string `json:"hosts"`
	SecretName string   `json:"secretName,omitempty"`
}

// IngressRule has the paths of one name.
type IngressRule struct {
	Host string `json:"host,omitempty"`
	HTTP struct {
		Paths []IngressPath `json:"paths"`
	} `json:"http"`
}

// IngressPath leads the requests for a path to the port of a Service.
type IngressPath struct {
	Path     string `json:"path"`
	PathType string `json:"pathType"`
	Backend  struct {
		Service struct {
			Name string `json:"name"`
			Port struct {
				Number int `json:"number"`
			} `json:"port"`
		} `json:"service"`
	} `json:"backend"`
}

// IngressClass names an ingress controller.
type IngressClass struct {
	Meta `json:"metadata"`
	Spec struct{ Controller string } `json:"spec"`
}

// Resource returns the API resource of ingress classes.
func (IngressClass) Resource() Resource {
	return Resource{NetworkingGroup, "IngressClass", "ingressclasses", true}
}

// IsDefault reports whether an Ingress without a class gets this one.
func (c IngressClass) IsDefault() bool {
	return c.Annotations["ingressclass.kubernetes.io/is-default-class"] == "true"
}

// CertManagerGroup is the API group of cert-manager.
const CertManagerGroup = "cert-manager.io"

// Issuer is a source of certificates for one namespace, in cert-manager.
type Issuer struct {
	Meta `json:"metadata"`
}

// Resource returns the API resource of Issuers.
func (Issuer) Resource() Resource { return Resource{CertManagerGroup, "Issuer", "issuers", false} }

// ClusterIssuer is like Issuer, for all namespaces.
type ClusterIssuer struct {
	Meta `json:"metadata"`
}

// Resource returns the API resource of ClusterIssuers.
func (ClusterIssuer) Resource() Resource {
	return Resource{CertManagerGroup, "ClusterIssuer", "clusterissuers", true}
}
