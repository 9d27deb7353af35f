package api

// ImageOffer describes an image that a client can send to a single-server environment.
type ImageOffer struct {
	Image  string   `json:"image"`            // the id that a build has locked, or the tag of a machine's image
	Layers []string `json:"layers,omitempty"` // the digests of the layers' contents, bottom layer first
}

// ImageNeed says which parts of an image the server lacks.
type ImageNeed struct {
	Missing   bool   `json:"missing"`             // the image must be sent
	Shared    int    `json:"shared,omitempty"`    // the number of bottom layers that can be omitted
	Processor string `json:"processor,omitempty"` // the server's CPU architecture, such as amd64
}

// ImageContent is a request whose body is an image: a zstd-compressed tar archive with an OCI manifest, followed by its
// blobs.
type ImageContent struct {
	Body
	Image  string `json:"image"`            // as in the offer
	Shared int    `json:"shared,omitempty"` // the number of bottom layers that are omitted
}

// ArgFull is an argument of the error that refuses an image because it does not fit on the disk.
const ArgFull = "full"
