// Package projects tests the path from init to a page, on projects that know nothing of Roboconf.
package projects
