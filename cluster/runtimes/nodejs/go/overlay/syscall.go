//go:build js

package syscall

import _ "unsafe"

//go:linkname hostTrap runtime.trap
func hostTrap(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr)
