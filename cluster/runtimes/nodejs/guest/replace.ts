/** Changes functions and properties of Node.js for simulated processes. Code outside of them sees no difference. */
import { Process } from './process.ts'

export type Original = (...given: unknown[]) => unknown

/**
 * Replaces a function while a simulated process runs. `simulated` gets that process and the arguments. Returns the
 * original. Does nothing if this version of Node.js lacks the function.
 */
export function replace<Given extends unknown[], This = unknown>(
  owner: object,
  name: string,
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
  if (!Reflect.set(owner, name, replacement)) Reflect.defineProperty(owner, name, { value: replacement })
  return real
}

/** Runs code of the simulator with the real Node.js. It must not leave callbacks behind. */
export function outside<Result>(run: () => Result): Result {
  const { current } = Process
  Process.current = undefined
  try {
    return run()
  } finally {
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
        Reflect.defineProperty(owner, key, accessor) // A lazy property replaces itself.
        return real
      }
      if (!current.slots.has(slot)) current.slots.set(slot, create ? create(current) : outside(accessor.get))
      return current.slots.get(slot)
    },
    set(this: object, given: unknown): void {
      const { current } = Process
      // An object that inherits from `owner` gets its own property.
      if (this !== owner && Object.prototype.isPrototypeOf.call(owner, this))
        Reflect.defineProperty(this, key, { value: given, writable: true, enumerable: true, configurable: true })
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
