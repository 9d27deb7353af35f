package ec2test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

// View lists all resources of an account, including the new ones that its API requests cannot see yet.
type View struct {
	Instances []Instance // excludes terminated instances
	Volumes   []Volume
	Groups    []Group // excludes the groups that every account starts with
	// Calls lists the permissions that the account's requests have needed, in order. The permissions of EC2 have no
	// service prefix.
	Calls []string
}

// Instance is an EC2 instance.
type Instance struct {
	InstanceID, InstanceLifecycle, ShutdownBehavior string
	PrivateIPAddress, PublicIPAddress               string
	State                                           struct{ Name string }
	Placement                                       struct{ AvailabilityZone string }
	SecurityGroups                                  []struct{ GroupID string }
	Tags                                            Tags
}

// Volume is an EBS volume.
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

// Tags are the key-value labels of a resource.
type Tags []struct{ Key, Value string }

// Get returns the value of a tag, or "" if there is no such tag.
func (t Tags) Get(key string) string {
	for _, tag := range t {
		if tag.Key == key {
			return tag.Value
		}
	}
	return ""
}

// View returns the current resources of the account.
func (a *Account) View(t testing.TB) View {
	t.Helper()
	var v View
	if err := json.Unmarshal(a.callControlAPI(t, http.MethodGet, "/accounts/"+a.Name, nil), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

// Left lists all instances, volumes and security groups that were created and still exist.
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

// Devices maps the device path of each attached volume to the public address of its machine. System disks are omitted.
// The path is the one that the volume has inside the machine (EBS user guide, "Map Amazon EBS volumes to NVMe device
// names").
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
