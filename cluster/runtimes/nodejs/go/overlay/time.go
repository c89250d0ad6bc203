//go:build js

// Tells the simulation when the store's own code reads the clock.

package time

import (
	"internal/runtime/sys"
	_ "unsafe"
)

//go:linkname tickAt runtime.tickAt
func tickAt(pc uintptr)

func Now() Time {
	tickAt(sys.GetCallerPC())
	return readClock()
}

func Since(t Time) Duration {
	tickAt(sys.GetCallerPC())
	return since(t)
}

func Until(t Time) Duration {
	tickAt(sys.GetCallerPC())
	return until(t)
}
