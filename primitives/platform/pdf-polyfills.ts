/** Adds what PDF.js needs and the oldest supported browsers lack. Call it only in a worker of its own. */
export function addPdfPolyfills(): void {
  const add = (target: object, name: string, value: unknown): unknown =>
    name in target || Object.defineProperty(target, name, { value, writable: true })
  const prototype: object = Object.getPrototypeOf(Object.getPrototypeOf([].values()))
  add(globalThis, 'Iterator', { prototype })
  for (const name of ['filter', 'find', 'some'] as const)
    add(prototype, name, function (this: Iterable<unknown>, test: () => boolean) {
      return [...this][name](test)
    })
}
