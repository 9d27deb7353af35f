package azure

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

func TestVolumesOfTheModel(t *testing.T) {
	w := azuretest.New()
	h := handler(t, w)
	s := spec(properties(keyVolumes, "logs", "azure.volume-size.logs", "8"))
	names := []string{"logs", "my.data", "my_data"} // the last two are the same as names of disks
	for _, name := range append(names, names...) {
		h.AddVolume(s.Properties, name, 16)
	}

	if parts := h.Parts(s.Properties); len(parts) != 6 || parts[2].GB != 8 || parts[4].GB != 16 {
		t.Errorf("the parts are %+v", parts)
	}

	if paths, err := h.Devices(t.Context(), s, "logs"); paths != nil || err != nil {
		t.Errorf("without a machine: %v, %v", paths, err)
	}

	converge(t, w, s, target.Up)

	for lun, name := range names {
		if paths, err := h.Devices(t.Context(), s, name); err != nil ||
			paths[0] != "/dev/disk/azure/scsi1/lun"+strconv.Itoa(lun) {
			t.Errorf("%s: %v, %v", name, paths, err)
		}
	}

	down(t, w, s)
	if len(w.IDs(typeDisk)) != 3 || w.IDs(typeNetwork) != nil {
		t.Errorf("down leaves %v", w.IDs(""))
	}

	s.Properties[keyLocation] = "eastus"
	_, err := h.Volumes(t.Context(), s)
	if !strings.Contains(fmt.Sprint(err), "in another location: westeurope, not eastus") {
		t.Errorf("after a move: %v", err)
	}
}
