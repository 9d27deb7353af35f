//go:build !preview

package main

import (
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/openstack"
	"github.com/roboconf/workbench/runtime/target/vsphere"
)

// clouds returns the handlers of clouds.
func clouds() cloud.Handlers {
	return cloud.Handlers{
		azure.Name:     azure.NewHandler,
		ec2.Name:       func() target.Handler { return ec2.New(nil) },
		openstack.Name: func() target.Handler { return openstack.New(nil) },
		vsphere.Name:   func() target.Handler { return vsphere.New(nil) },
	}
}

// reopener returns nil, because this is the complete program.
func reopener() func(dir string) error { return nil }
