// Package projects tests the way from roboconf init to a working web page, on projects that were not written for
// Roboconf.
package projects
