//go:build js

// Lets the simulation switch goroutines before a lock is taken.

package sync

import (
	"internal/runtime/sys"
	_ "unsafe"
)

//go:linkname switchAt runtime.switchAt
func switchAt(pc uintptr)

func (m *Mutex) Lock() {
	switchAt(sys.GetCallerPC())
	m.lock()
}

func (rw *RWMutex) Lock() {
	switchAt(sys.GetCallerPC())
	rw.lock()
}

func (rw *RWMutex) RLock() {
	switchAt(sys.GetCallerPC())
	rw.rLock()
}
