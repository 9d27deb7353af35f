// Package course tests the exercises by solving them with the real program.
package course
