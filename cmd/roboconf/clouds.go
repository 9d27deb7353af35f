package main

import (
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/openstack"
	"github.com/roboconf/workbench/runtime/target/vsphere"
)

// supportClouds sets the clouds that this program supports. Only this file imports their handlers.
func supportClouds() {
	deployment.Clouds[azure.Name] = func() target.Handler { return azure.New(nil) }
	deployment.Clouds[ec2.Name] = func() target.Handler { return ec2.New(nil) }
	deployment.Clouds[openstack.Name] = func() target.Handler { return openstack.New(nil) }
	deployment.Clouds[vsphere.Name] = func() target.Handler { return vsphere.New(nil) }
}
