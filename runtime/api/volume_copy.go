package api

// VolumeCopy is a new volume that can be initialized with the data of another volume, such as a Docker Compose volume.
type VolumeCopy struct {
	From string `json:"from"` // the volume with the data; it is not changed
	To   string `json:"to"`   // the new volume
	Path string `json:"path"` // the first machine that mounts the new volume
}
