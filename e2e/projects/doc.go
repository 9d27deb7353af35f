// Package projects tests init and up on projects that know nothing of Roboconf.
package projects
