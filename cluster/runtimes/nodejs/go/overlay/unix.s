//go:build js

// Takes the place of the assembly of golang.org/x/sys/unix.

#include "textflag.h"

TEXT ·Syscall(SB),NOSPLIT,$0-56
	JMP syscall·Syscall(SB)

TEXT ·Syscall6(SB),NOSPLIT,$0-80
	JMP syscall·Syscall6(SB)

TEXT ·RawSyscall(SB),NOSPLIT,$0-56
	JMP syscall·RawSyscall(SB)

TEXT ·RawSyscall6(SB),NOSPLIT,$0-80
	JMP syscall·RawSyscall6(SB)

TEXT ·SyscallNoError(SB),NOSPLIT,$0-48
	JMP syscall·rawSyscallNoError(SB)

TEXT ·RawSyscallNoError(SB),NOSPLIT,$0-48
	JMP syscall·rawSyscallNoError(SB)

TEXT ·gettimeofday(SB),NOSPLIT,$0-16
	JMP syscall·gettimeofday(SB)
