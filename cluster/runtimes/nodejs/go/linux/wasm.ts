/** The part of WebAssembly that a Go program needs. The types of Node.js lack it. */

export type Module = object

export interface Exports {
  readonly mem: { readonly buffer: ArrayBuffer; grow(pages: number): number }
  run(argc: number, argv: number): void
  resume(): void
  /** These three functions report through the imports `frame` and `goroutine`. */
  stack(): void
  goroutines(): void
  function(address: bigint): void
  allocate(bytes: number): number
  free(address: number, bytes: number): void
}

interface Wasm {
  readonly Module: {
    new (bytes: Uint8Array): Module
    imports(module: Module): readonly { readonly module: string; readonly name: string }[]
  }
  readonly Instance: new (module: Module, imports: object) => { readonly exports: Exports }
}

export const wasm: Wasm = Reflect.get(globalThis as object, 'WebAssembly')
