//go:build js

// Connects Go's runtime for WebAssembly to the simulation. ../host.ts has the other side of each import, and
// ../build/edits.ts makes the runtime call the functions of this file.

package runtime

import (
	"internal/abi"
	"internal/runtime/sys"
	"unsafe"
)

// System calls

// The arguments and the result are floats, because JavaScript gets a 64-bit integer as a slow BigInt.
//
//go:wasmimport host call
func hostCall(goroutine uintptr, number, a1, a2, a3, a4, a5, a6 float64) float64

//go:wasmimport host result
func hostResult(goroutine uintptr) float64

const (
	callIsPending = -4096
	sysFcntl      = 72
)

// trap takes the place of the processor's instruction. Arguments may point into the stack, which must therefore not
// move before the host has read them.
//
//go:linkname trap
//go:nosplit
func trap(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	gp := uintptr(unsafe.Pointer(getg()))
	result := hostCall(gp, float64(number), float64(int(a1)), float64(int(a2)), float64(int(a3)),
		float64(int(a4)), float64(int(a5)), float64(int(a6)))
	if result == callIsPending {
		gopark(nil, nil, waitReasonIOWait, traceBlockGeneric, 1)
		result = hostResult(gp)
	}
	if result < 0 {
		return ^uintptr(0), 0, uintptr(-result)
	}
	return uintptr(result), 0, 0
}

//go:linkname trapWithoutError syscall.rawSyscallNoError
//go:nosplit
func trapWithoutError(number, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	r1, r2, _ = trap(number, a1, a2, a3, 0, 0, 0)
	return
}

//go:linkname trapToFork syscall.rawVforkSyscall
//go:nosplit
func trapToFork(number, a1, a2, a3 uintptr) (r1, errno uintptr) {
	r1, _, errno = trap(number, a1, a2, a3, 0, 0, 0)
	return
}

//go:linkname trapOnAllThreads syscall.runtime_doAllThreadsSyscall
//go:nosplit
func trapOnAllThreads(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	return trap(number, a1, a2, a3, a4, a5, a6)
}

//go:linkname gettimeofday syscall.gettimeofday
func gettimeofday(time *[2]int64) uintptr {
	sec, nsec := walltime()
	*time = [2]int64{sec, int64(nsec / 1000)}
	return 0
}

//go:linkname fcntl
func fcntl(fd, command, argument int32) (result, errno int32) {
	r1, _, e := trap(sysFcntl, uintptr(fd), uintptr(command), uintptr(argument), 0, 0, 0)
	return int32(r1), int32(e)
}

//go:linkname ignoreSIGSYS os.ignoreSIGSYS
func ignoreSIGSYS() {}

//go:linkname restoreSIGSYS os.restoreSIGSYS
func restoreSIGSYS() {}

// The host calls these two within mmap and munmap. The first returns 0 if the memory is used up.

//go:wasmexport allocate
func allocateForHost(bytes uintptr) uintptr {
	return uintptr(sysAllocOS(bytes, ""))
}

//go:wasmexport free
func freeForHost(address unsafe.Pointer, bytes uintptr) {
	sysFreeOS(address, bytes)
}

//go:wasmimport host outOfMemory
func hostOutOfMemory()

// The start

// Copies the arguments and then the variables. Each list ends with a length of -1.
//
//go:wasmimport host nextString
func hostNextString(buffer unsafe.Pointer) int32

func readStrings() (all []string) {
	for length := hostNextString(nil); length >= 0; length = hostNextString(nil) {
		text, bytes := rawstring(int(length) + 1)
		hostNextString(unsafe.Pointer(&bytes[0]))
		all = append(all, text[:length])
	}
	return all
}

func startInHost() {
	argslice = readStrings()
	envs = append([]string{}, readStrings()...)
	scheduleStream, mapStream, programStream = stream(bootstrapRand()), stream(bootstrapRand()), stream(bootstrapRand())
}

// Events

// Returns the address of a pollDesc or of a goroutine, or a signal. The lowest two bits say which. 0 is the end.
//
//go:wasmimport host nextEvent
func hostNextEvent() uintptr

// Gets the time of the next timer, or 0.
//
//go:wasmimport host idle
func hostIdle(untilNs float64)

//go:wasmimport host watch
func hostWatch(fd, pd uintptr) int32

//go:wasmimport host unhandledSignal
func hostUnhandledSignal(signal uint32)

const (
	eventReadable = iota
	eventWritable
	eventCallIsDone
	eventSignal
)

var (
	// The goroutine on whose stack the program returns to the host, and is resumed.
	eventGoroutine guintptr
	waitsForIdle   bool
	nextTimerNs    int64
	isCollecting   bool
	collectAtBytes uint64 = leastGarbageBytes
)

const leastGarbageBytes = 16 << 20

func netpollopen(fd uintptr, pd *pollDesc) int32 {
	return hostWatch(fd, uintptr(unsafe.Pointer(pd)))
}

// The scheduler calls beforeIdle when no goroutine can run.
//
//go:yeswritebarrierrec
func beforeIdle(now, pollUntil int64) (gp *g, otherReady bool) {
	nextTimerNs = pollUntil
	if eventGoroutine == 0 {
		go handleEvent()
		return nil, true
	}
	if !waitsForIdle {
		return nil, true
	}
	waitsForIdle = false
	return eventGoroutine.ptr(), false
}

// handleEvent runs the goroutines until all of them wait, and returns to the host. The export `resume` calls it again.
func handleEvent() {
	eventGoroutine.set(getg())
	for event := hostNextEvent(); event != 0; event = hostNextEvent() {
		deliver(event&3, event&^3)
	}
	waitForIdle()
	// The garbage collector runs only here, so that allocations have no influence on the order of goroutines.
	if gcController.heapLive.Load() > collectAtBytes {
		isCollecting = true
		GC()
		waitForIdle()
		isCollecting = false
		collectAtBytes = gcController.heapMarked + max(gcController.heapMarked, leastGarbageBytes)
	}
	hostIdle(float64(nextTimerNs))
	pause(sys.GetCallerSP() - 16)
}

func waitForIdle() {
	waitsForIdle = true
	gopark(nil, nil, waitReasonZero, traceBlockGeneric, 1)
}

func deliver(kind, address uintptr) {
	switch kind {
	case eventCallIsDone:
		goready(guintptr(address).ptr(), 0)
	case eventSignal:
		if signal := uint32(address >> 2); !sigsend(signal) && !signal_ignored(signal) {
			hostUnhandledSignal(signal)
		}
	default:
		var ready gList
		netpollAdjustWaiters(netpollready(&ready, (*pollDesc)(unsafe.Pointer(address)), int32("rw"[kind])))
		for !ready.empty() {
			goready(ready.pop(), 0)
		}
	}
}

// The order of goroutines

// Returns for how many nanoseconds the goroutine sleeps. With 0 it only lets others run, and with -1 it goes on.
//
//go:wasmimport host switch
func hostSwitch() int32

//go:wasmimport host isOwn
func hostIsOwn(file string) bool

//go:wasmimport host tick
func hostTick()

// A stream of random numbers, by SplitMix64. Each purpose has its own, so that a log line moves none but that of maps.
type stream uint64

var scheduleStream, mapStream, programStream stream

//go:nosplit
func (s *stream) next() uint64 {
	*s += 0x9e3779b97f4a7c15
	x := uint64(*s)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

//go:linkname programRand
func programRand() uint64 {
	return programStream.next()
}

var mapDraws uint64

// The runtime's own numbers seed maps, and order their loops. Loggers use maps too. So the number changes only at a
// switch of goroutines, and after so many draws that a loop may be waiting for another order.
//
//go:nosplit
func mapRand() uint64 {
	mapDraws++
	copied := mapStream + stream(mapDraws>>20)
	return copied.next()
}

func drawBelow(n uint32) uint32 {
	if n < 2 || isCollecting {
		return 0
	}
	return uint32(scheduleStream.next() >> 32 * uint64(n) >> 32)
}

// Moves a random goroutine to the head of the run queue.
func drawNextGoroutine(pp *p) {
	if pp.runqtail == pp.runqhead || isCollecting {
		return
	}
	mapStream.next()
	mapDraws = 0
	size := uint32(len(pp.runq))
	head, drawn := pp.runqhead%size, (pp.runqhead+drawBelow(pp.runqtail-pp.runqhead))%size
	pp.runq[head], pp.runq[drawn] = pp.runq[drawn], pp.runq[head]
}

// By the index of a function, which is the upper part of its addresses: 0 if not known yet, 1 if own, and else 2.
var ownFunctions [1 << 18]uint8

// Whether this code is the store's, and not that of a library.
func isOwn(pc uintptr) bool {
	known := &ownFunctions[pc>>16%uintptr(len(ownFunctions))]
	if *known == 0 {
		f := findfunc(pc)
		*known = 2
		if file, _ := funcline(f, f.entry()); hostIsOwn(file) {
			*known = 1
		}
	}
	return *known == 1
}

// switchAt is called before each operation on a lock or a channel, with the address of its caller.
//
//go:linkname switchAt
func switchAt(pc uintptr) {
	if isOwn(pc) {
		switchFor(hostSwitch())
	}
}

func switchFor(ns int32) {
	if ns > 0 {
		timeSleep(int64(ns))
	} else if ns == 0 {
		goyield()
	}
}

func yieldInHost() {
	if isCollecting {
		goyield()
	} else {
		switchFor(max(0, hostSwitch()))
	}
}

//go:linkname tickAt
func tickAt(pc uintptr) {
	if isOwn(pc) {
		hostTick()
	}
}

// Stacks. They are taken on the system's stack and allocate nothing, so a run with stacks equals one without.

//go:wasmimport host frame
func hostFrame(function, file string, line int32)

//go:wasmimport host goroutine
func hostGoroutine(state string, waitedNs float64)

const framesAtMost = 100

//go:wasmexport stack
//go:nosplit
func reportStack() {
	gp, pc, sp := getg().m.curg, sys.GetCallerPC(), sys.GetCallerSP()
	if gp != getg() {
		pc, sp = ^uintptr(0), ^uintptr(0)
	}
	if gp != nil {
		systemstack(func() { reportFrames(gp, pc, sp) })
	}
}

//go:wasmexport goroutines
//go:nosplit
func reportGoroutines() {
	systemstack(func() {
		forEachGRace(func(gp *g) {
			if readgstatus(gp) == _Gwaiting && !isSystemGoroutine(gp, true) {
				hostGoroutine(gp.waitreason.String(), float64(nanotime()-gp.waitsince))
				reportFrames(gp, ^uintptr(0), ^uintptr(0))
			}
		})
	})
}

// Reports the beginning of the function with this address.
//
//go:wasmexport function
//go:nosplit
func reportFunction(pc uint64) {
	systemstack(func() {
		if f := findfunc(uintptr(pc)); f.valid() {
			file, line := funcline(f, f.entry())
			hostFrame(funcname(f), file, line)
		}
	})
}

func reportFrames(gp *g, pc, sp uintptr) {
	var u unwinder
	u.initAt(pc, sp, 0, gp, unwindSilentErrors)
	for count := 0; u.valid() && count < framesAtMost; u.next() {
		for inlined, frame := newInlineUnwinder(u.frame.fn, u.symPC()); frame.valid(); frame = inlined.next(frame) {
			if source := inlined.srcFunc(frame); source.funcID != abi.FuncIDWrapper {
				file, line := inlined.fileLine(frame)
				hostFrame(source.name(), file, int32(line))
				count++
			}
		}
	}
}
