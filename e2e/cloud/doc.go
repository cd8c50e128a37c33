// Package cloud kills runs of the real aws provider against the simulator moto, and judges the next run
// by what the simulator holds afterwards.
package cloud
