/** Changes functions and properties of Node.js for simulated processes. Code outside of them sees no difference. */
import { place } from './own-code.ts'
import { exited, Process } from './process.ts'

/** The original, which `separateProperties` replaces later. */
export const { defineProperty } = Reflect

export type Original = (...given: unknown[]) => unknown

/**
 * Replaces a function while a simulated process runs. `simulated` gets that process and the arguments. Returns the
 * original. Does nothing if this version of Node.js lacks the function.
 */
export function replace<Given extends unknown[], This = unknown>(
  owner: object,
  name: PropertyKey,
  simulated: (this: This, self: Process, ...given: Given) => unknown,
): Original {
  const real: Original = Reflect.get(owner, name)
  if (real === undefined) return real
  function replacement(this: This, ...given: Given): unknown {
    const { current } = Process
    return current ? simulated.call(this, current, ...given) : real.apply(this, given)
  }
  // Functions have properties such as `hrtime.bigint`, and their form for `promisify`.
  const { length, name: ownName, prototype, arguments: _, caller, ...others } = Object.getOwnPropertyDescriptors(real)
  Object.defineProperties(replacement, others)
  if (!Reflect.set(owner, name, replacement)) defineProperty(owner, name, { value: replacement })
  return real
}

/** Like `replace`, for a function that reaches files, sockets or other processes. */
export function replaceIo<Given extends unknown[]>(
  owner: object,
  name: string,
  simulated: (self: Process, ...given: Given) => unknown,
  isHarmless?: (...given: unknown[]) => boolean,
): Original {
  const real: Original | undefined = Reflect.get(owner, name)
  const apply: ProxyHandler<Original>['apply'] = (call, receiver, given) => {
    if (!isHarmless?.(...given)) refuseStrayCall()
    return Reflect.apply(call, receiver, given)
  }
  if (real) Reflect.set(owner, name, new Proxy(real, { apply }))
  return replace(owner, name, simulated)
}

let outsideDepth = 0

/**
 * Must be called before real I/O. The simulator does none while the real event loop turns between its events. The caller
 * is then a callback of a program, which native code has started without a current process.
 */
export function refuseStrayCall(): void {
  const { current, host } = Process
  if (current || outsideDepth > 0 || host === undefined || host.isInEvent) return
  host.refuse(`a callback that Node.js has started in real time uses files, sockets or processes${place()}`)
  throw exited
}

/** Runs code of the simulator with the real Node.js. It must not leave callbacks behind. */
export function outside<Result>(run: () => Result): Result {
  const { current } = Process
  Process.current = undefined
  outsideDepth++
  try {
    return run()
  } finally {
    outsideDepth--
    Process.current = current
  }
}

/** Returns a function that gives each process its own value. */
export function ownedByProcess<Value>(create: (self: Process) => Value): (self: Process) => Value {
  const values = new WeakMap<Process, Value>()
  return (self) => {
    const value = values.get(self) ?? create(self)
    values.set(self, value)
    return value
  }
}

/**
 * Gives a property its own value in each program. The tester keeps the real value, because its modules outlive a run.
 * Default of `create`: the real value.
 */
export function perProgram(owner: object, key: PropertyKey, create?: (self: Process) => unknown): void {
  const { get, enumerable = false, value } = Object.getOwnPropertyDescriptor(owner, key) ?? {}
  const slot = Symbol(String(key))
  let real: unknown = value
  const accessor = {
    get(): unknown {
      const { current } = Process
      if (current?.options.program === undefined) {
        if (real !== undefined || get === undefined) return real
        real = outside(() => get.call(owner))
        defineProperty(owner, key, accessor) // A lazy property replaces itself.
        return real
      }
      if (!current.slots.has(slot)) current.slots.set(slot, create ? create(current) : outside(accessor.get))
      return current.slots.get(slot)
    },
    set(this: object, given: unknown): void {
      const { current } = Process
      // An object that inherits from `owner` gets its own property.
      if (this !== owner && Object.prototype.isPrototypeOf.call(owner, this))
        defineProperty(this, key, { value: given, writable: true, enumerable: true, configurable: true })
      else if (current?.options.program) current.slots.set(slot, given)
      else real = given
    },
    enumerable,
    configurable: true,
  }
  Object.defineProperty(owner, key, accessor)
  accessors.add(accessor.get)
}

const accessors = new WeakSet<object>()

export function isPerProgram(owner: object, key: PropertyKey): boolean {
  const { get } = Object.getOwnPropertyDescriptor(owner, key) ?? {}
  return get !== undefined && accessors.has(get)
}
