//go:build js

// Tells the simulation where a handler responds. The server sends most responses only after their handler has returned.

package http

import "syscall"

// No system call of Linux has this number.
const sysRespond = 1000

func noteResponse() {
	syscall.RawSyscall(sysRespond, 0, 0, 0)
}
