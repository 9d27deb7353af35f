package ec2test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

// View is everything that an account has, also what its own requests do not see yet.
type View struct {
	Instances []Instance // without those that are terminated
	Volumes   []Volume
	Groups    []Group // without those that every account has
	// Calls are the rights that requests needed, in order. Those of EC2 have no prefix.
	Calls []string
}

// Instance is a machine.
type Instance struct {
	InstanceID, InstanceLifecycle, ShutdownBehavior string
	PrivateIPAddress, PublicIPAddress               string
	State                                           struct{ Name string }
	Placement                                       struct{ AvailabilityZone string }
	SecurityGroups                                  []struct{ GroupID string }
	Tags                                            Tags
}

// Volume is block storage.
type Volume struct {
	VolumeID, State, VolumeType string
	Size                        int
	Attachments                 []struct{ InstanceID, Device string }
	Tags                        Tags
}

// Group is a security group.
type Group struct {
	GroupID, GroupName string
	Tags               Tags
	IPPermissions      []struct {
		IPProtocol       string
		FromPort, ToPort int
		IPRanges         []struct{ CidrIP string }
		UserIDGroupPairs []struct{ GroupID string }
	}
}

// Tags are labels.
type Tags []struct{ Key, Value string }

// Get returns the value of a label; "" if there is none.
func (t Tags) Get(key string) string {
	for _, tag := range t {
		if tag.Key == key {
			return tag.Value
		}
	}
	return ""
}

// View returns what the account has now.
func (a *Account) View(t testing.TB) View {
	t.Helper()
	var v View
	if err := json.Unmarshal(a.call(t, http.MethodGet, "/accounts/"+a.Name, nil), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

// Left names all instances, volumes and security groups that were created and still exist.
func (a *Account) Left(t testing.TB) []string {
	t.Helper()

	var all []string
	v := a.View(t)
	for _, i := range v.Instances {
		all = append(all, i.InstanceID)
	}

	for _, d := range v.Volumes {
		all = append(all, d.VolumeID+" "+d.State)
	}

	for _, g := range v.Groups {
		all = append(all, g.GroupID+" "+g.GroupName)
	}

	return all
}

// Devices returns the attached volumes without the system disks, each by the name that it has in its machine (EBS user
// guide, "Map Amazon EBS volumes to NVMe device names"), with the public address of that machine.
func (v View) Devices() map[string]string {
	devices := map[string]string{}
	for _, d := range v.Volumes {
		for _, i := range v.Instances {
			if at := d.Attachments; len(at) > 0 && at[0].InstanceID == i.InstanceID && at[0].Device != "/dev/xvda" {
				devices["/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_"+
					strings.Replace(d.VolumeID, "-", "", 1)] = i.PublicIPAddress
			}
		}
	}

	return devices
}
